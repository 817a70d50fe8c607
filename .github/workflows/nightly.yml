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
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - run: sudo apt-get update && sudo apt-get install -y --no-install-recommends libfaketime
      - run: .ci/nightly artifacts/nightly
        timeout-minutes: 330    # ends before the job does, so that the results so far are kept
      - name: Keep the results, and the recordings of failed simulations
        if: ${{ !cancelled() }}
        uses: actions/upload-artifact@v6
        with:
          name: nightly
          path: |
            artifacts/nightly
            artifacts/swarm
          retention-days: 30
