name: ci
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
# A new commit of a pull request cancels the run of the previous one. Every push to main is checked.
concurrency:
  group: ci-${{ github.event.pull_request.number || github.sha }}
  cancel-in-progress: true
jobs:
  run:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
          fetch-depth: 0                                    # .ci/previous-packages builds the previous release
      - uses: actions/setup-dotnet@v6
        with:
          dotnet-version: 11.0.100                          # the SDK of the lock files, see CONTRIBUTING.md
        env:
          DOTNET_INSTALL_DIR: ${{ runner.temp }}/dotnet     # apart from the newer SDKs of the runner
      - uses: actions/cache@v6
        with:
          path: ~/.cache/rxraft
          key: previous-packages-${{ hashFiles('Directory.Build.*', '.ci/previous-packages') }}     # these name the commit and the SDK
      - uses: mamba-org/setup-micromamba@v3                 # .ci/lint gets its linters with it
        with:
          init-shell: none
      - run: .ci/run
      - name: Keep the recordings of failed simulations
        if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: swarm
          path: artifacts/swarm
          if-no-files-found: ignore

  # The scenario of .ci/chart, with real images, kubelets and cert-manager.
  chart:
    runs-on: ubuntu-latest
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          dotnet-version: 11.0.100
        env:
          DOTNET_INSTALL_DIR: ${{ runner.temp }}/dotnet
      - uses: azure/setup-helm@v5
        with:
          version: v4.2.0
      - uses: helm/kind-action@v1
        with:
          cluster_name: kind
          config: .ci/kubernetes/kind.yaml
      - name: Install cert-manager
        run: |
          kubectl apply -f https://github.com/cert-manager/cert-manager/releases/download/v1.19.1/cert-manager.yaml
          kubectl wait --namespace cert-manager deployments --all --for condition=Available --timeout 5m
      - run: dotnet build -c Release
      - run: .ci/chart --kind

  # What a user does after cloning: on other systems, and with the newest SDK.
  platforms:
    strategy:
      fail-fast: false
      matrix:
        system: [windows-latest, macos-latest, ubuntu-24.04-arm, ubuntu-latest]
    runs-on: ${{ matrix.system }}
    timeout-minutes: 45
    env:
      DOTNET_ROLL_FORWARD: LatestMajor                      # setup-dotnet may add an older runtime
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          dotnet-version: 11.0.x
        env:
          DOTNET_INSTALL_DIR: ${{ runner.temp }}/dotnet
      - run: dotnet build -c Release
      - name: Run the fast and the integration tests of all projects, also those of the samples and the pages
        env:
          RXRAFT_TESTS: all
        run: dotnet test -c Release --no-build --filter 'Category!=Slow&Category!=Redis&Category!=Postgres'
      - run: dotnet pack -c Release
      - name: Check that no lock file has changed
        run: git diff --exit-code
