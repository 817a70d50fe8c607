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
    timeout-minutes: 90
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
          fetch-depth: 0                                    # .ci/previous-packages builds the previous release
      - name: Check that tag, version and changelog agree
        run: |
          mkdir "$RUNNER_TEMP/release"
          .ci/release-notes "$GITHUB_REF_NAME" > "$RUNNER_TEMP/release/notes.md"
      - uses: actions/setup-dotnet@v6
        with:
          dotnet-version: 11.0.100                          # the SDK of the lock files, see CONTRIBUTING.md
        env:
          DOTNET_INSTALL_DIR: ${{ runner.temp }}/dotnet     # apart from the newer SDKs of the runner
      - uses: mamba-org/setup-micromamba@v3                 # .ci/lint gets its linters with it
        with:
          init-shell: none
      - run: .ci/run
      - run: .ci/pack "$RUNNER_TEMP/release/packages"
      - name: Build the images and the chart
        env:
          IMAGE_PREFIX: ${{ vars.IMAGE_PREFIX }}
        run: |
          : "${IMAGE_PREFIX:?set this variable of the repository to the registry and the owner of the images}"
          version=${GITHUB_REF_NAME#v} release=$RUNNER_TEMP/release
          dotnet new install "$release"/packages/RxRaft.Templates.*.nupkg
          dotnet new rxraft-server -o "$RUNNER_TEMP/server"
          cp -r "$release/packages" "$RUNNER_TEMP/server"
          docker build --tag "$IMAGE_PREFIX/rxraft-server:$version" "$RUNNER_TEMP/server"
          dotnet publish src/RxRaft.Tool -o "$RUNNER_TEMP/tool"
          docker build --tag "$IMAGE_PREFIX/rxraft:$version" --file src/RxRaft.Tool/Dockerfile "$RUNNER_TEMP/tool"
          docker save --output "$release/images.tar" "$IMAGE_PREFIX/rxraft-server:$version" "$IMAGE_PREFIX/rxraft:$version"
          sed -i "s|repository: |&$IMAGE_PREFIX/|" src/chart/values.yaml
          helm package src/chart --version "$version" --app-version "$version" --destination "$release"
      - uses: actions/upload-artifact@v7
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
      - uses: actions/download-artifact@v8
        with:
          name: release
      - uses: actions/setup-dotnet@v6
        with:
          dotnet-version: 11.0.x
      # The symbols are pushed with their packages. Duplicates are skipped, so that the job can be repeated after a failure.
      - name: Push the packages
        env:
          NUGET_SOURCE: ${{ vars.NUGET_SOURCE }}
          NUGET_API_KEY: ${{ secrets.NUGET_API_KEY }}
        run: |
          : "${NUGET_SOURCE:?set this variable of the environment release to the URL of the package feed}"
          : "${NUGET_API_KEY:?set this secret of the environment release to a key of the package feed}"
          dotnet nuget push "packages/*.nupkg" --source "$NUGET_SOURCE" --api-key "$NUGET_API_KEY" --skip-duplicate

  push-images:
    needs: build
    runs-on: ubuntu-latest
    timeout-minutes: 15
    environment: release
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: release
      - name: Push the images
        env:
          IMAGE_PREFIX: ${{ vars.IMAGE_PREFIX }}
          REGISTRY_USER: ${{ vars.REGISTRY_USER }}
          REGISTRY_TOKEN: ${{ secrets.REGISTRY_TOKEN }}
        run: |
          : "${REGISTRY_USER:?set this variable of the environment release}" "${REGISTRY_TOKEN:?set this secret of the environment release}"
          docker login "${IMAGE_PREFIX%%/*}" --username "$REGISTRY_USER" --password-stdin <<< "$REGISTRY_TOKEN"
          docker load --input images.tar
          docker push "$IMAGE_PREFIX/rxraft-server:${GITHUB_REF_NAME#v}"
          docker push "$IMAGE_PREFIX/rxraft:${GITHUB_REF_NAME#v}"

  create-release:
    needs: [push-packages, push-images]
    runs-on: ubuntu-latest
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: release
      - name: Create the release on GitHub
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
          IS_PRERELEASE: ${{ contains(github.ref_name, '-') }}
        run: >-
          gh release create "$GITHUB_REF_NAME" packages/* rxraft-*.tgz --verify-tag
          --title "RxRaft ${GITHUB_REF_NAME#v}" --notes-file notes.md --prerelease="$IS_PRERELEASE"
