name: nightly
on:
  schedule:
    - cron: "17 2 * * *"        # not on the hour, when GitHub delays or drops scheduled runs
  workflow_dispatch:
permissions:
  contents: read
concurrency:
  group: nightly-${{ github.ref }}
jobs:
  run:
    runs-on: ubuntu-latest
    timeout-minutes: 350
    # The scripts in .ci/platforms need the packages of Debian, and the permission to create namespaces.
    container:
      image: debian:12
      options: --privileged --init
    steps:
      - name: Install what .NET and the checks need
        run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates curl git libicu72 procps \
            libfaketime gcc libc6-dev musl qemu-user nftables iproute2 bubblewrap python3 openssl
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          dotnet-version: 11.0.100                          # the SDK of the lock files, see CONTRIBUTING.md
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"   # it belongs to another user than root
      - run: .ci/nightly artifacts/nightly
        timeout-minutes: 330    # ends before the job does, so that the results so far are kept
      - name: Keep the results, and the recordings of failed simulations
        if: ${{ !cancelled() }}
        uses: actions/upload-artifact@v7
        with:
          name: nightly
          path: |
            artifacts/mutants
            artifacts/nightly
            artifacts/swarm
            tests/verification/README.md
            tests/verification/RxRaft.Verification/Defects/results.tsv
          retention-days: 30
