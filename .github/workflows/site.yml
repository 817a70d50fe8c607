# Publishes the manual and the playground. In the settings of the repository, the source of Pages must be GitHub Actions.
name: site
on:
  push:
    branches: [main]
  workflow_dispatch:
permissions: {}
concurrency:
  group: site
jobs:
  # Only this job runs code of the repository and of its dependencies. It cannot publish.
  build:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          dotnet-version: 11.0.100                          # the SDK of the lock files, see CONTRIBUTING.md
        env:
          DOTNET_INSTALL_DIR: ${{ runner.temp }}/dotnet     # apart from the newer SDKs of the runner
      - run: .ci/site
      - uses: actions/upload-pages-artifact@v5
        with:
          path: artifacts/site

  deploy:
    needs: build
    runs-on: ubuntu-latest
    timeout-minutes: 15
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - id: deployment
        uses: actions/deploy-pages@v5
