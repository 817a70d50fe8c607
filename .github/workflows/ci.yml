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
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 10.0.401                          # the SDK of the lock files, see CONTRIBUTING.md
        env:
          DOTNET_INSTALL_DIR: ${{ runner.temp }}/dotnet     # apart from the newer SDKs of the runner
      - run: .ci/run
      - name: Keep the recordings of failed simulations
        if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: swarm
          path: artifacts/swarm
          if-no-files-found: ignore
