# CONTRIBUTING.md lists the steps of a release, and the settings that this workflow needs.
name: release
on:
  push:
    tags: ["v[0-9]*"]
permissions: {}
concurrency:
  group: release-${{ github.ref }}
jobs:
  # Only this job runs code of the repository and of its dependencies. It has no secret, and cannot write.
  build:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - name: Check that tag, version and changelog agree
        run: |
          mkdir "$RUNNER_TEMP/release"
          .ci/release-notes "$GITHUB_REF_NAME" > "$RUNNER_TEMP/release/notes.md"
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 10.0.401                          # the SDK of the lock files, see CONTRIBUTING.md
        env:
          DOTNET_INSTALL_DIR: ${{ runner.temp }}/dotnet     # apart from the newer SDKs of the runner
      - run: .ci/run
      - run: .ci/pack "$RUNNER_TEMP/release/packages"
      - uses: actions/upload-artifact@v6
        with:
          name: release
          path: ${{ runner.temp }}/release
          if-no-files-found: error

  push-packages:
    needs: build
    runs-on: ubuntu-latest
    timeout-minutes: 15
    environment: release
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: release
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 10.0.x
      # The symbols are pushed with their packages. Duplicates are skipped, so that the job can be repeated after a failure.
      - name: Push the packages
        env:
          NUGET_SOURCE: ${{ vars.NUGET_SOURCE }}
          NUGET_API_KEY: ${{ secrets.NUGET_API_KEY }}
        run: |
          : "${NUGET_SOURCE:?set this variable of the environment release to the URL of the package feed}"
          : "${NUGET_API_KEY:?set this secret of the environment release to a key of the package feed}"
          dotnet nuget push "packages/*.nupkg" --source "$NUGET_SOURCE" --api-key "$NUGET_API_KEY" --skip-duplicate

  create-release:
    needs: push-packages
    runs-on: ubuntu-latest
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: release
      - name: Create the release on GitHub
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
          IS_PRERELEASE: ${{ contains(github.ref_name, '-') }}
        run: >-
          gh release create "$GITHUB_REF_NAME" packages/* --verify-tag
          --title "RxRaft ${GITHUB_REF_NAME#v}" --notes-file notes.md --prerelease="$IS_PRERELEASE"
