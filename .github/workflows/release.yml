# Publishes a release for a tag such as v0.1.0: see docs/releasing.md.
name: release

on:
  push:
    tags: ['v[0-9]+.[0-9]+.[0-9]+']

permissions:
  contents: read

concurrency: release-${{ github.ref }}

defaults:
  run:
    shell: bash

jobs:
  checks:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          fetch-depth: 0 # the earlier releases are built from the history
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - name: Run all checks on Debian # privileged, because the tests make namespaces
        run: |
          docker run --rm --init --privileged --volume "$PWD:/source:ro" --volume "$(npm prefix --global):/opt/node:ro" golang:1.27-trixie bash -c \
            'PATH=/opt/node/bin:$PATH && git config --global --add safe.directory "*" && git clone --quiet /source /demes && bash /demes/.ci/run all'

  build:
    runs-on: ubuntu-24.04
    env:
      WITH_ANDROID: ${{ secrets.DEMES_ANDROID_KEY != '' }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: 1.27.x # not that of go.mod, which lacks the fixes since
          check-latest: true
          cache: false
      - run: sudo apt-get update && sudo apt-get install -y wixl msitools osslsigncode aapt android-framework-res apksigner zipalign
      - name: Get the Android tools that only Debian has
        if: env.WITH_ANDROID == 'true'
        run: |
          mkdir -p ~/.cache
          docker run --rm --volume ~/.cache:/root/.cache --volume "$PWD/.ci:/ci:ro" debian:12 bash /ci/android
      - name: Check that the committed page is that of the source
        run: go test ./web
      - name: Build
        env:
          DEMES_GPG_KEY: ${{ secrets.DEMES_GPG_KEY }}
          DEMES_APK_KEY: ${{ secrets.DEMES_APK_KEY }}
          DEMES_KEY_PASSPHRASE: ${{ secrets.DEMES_KEY_PASSPHRASE }}
          DEMES_WINDOWS_KEY: ${{ secrets.DEMES_WINDOWS_KEY }}
          DEMES_WINDOWS_TIMESTAMP: ${{ vars.DEMES_WINDOWS_TIMESTAMP }}
          DEMES_ANDROID_KEY: ${{ secrets.DEMES_ANDROID_KEY }}
          DEMES_WEB_APP: ${{ vars.DEMES_WEB_APP }}
        run: |
          only=
          if [ -z "$DEMES_ANDROID_KEY" ]; then # the key of this runner is lost with it, and no update could follow
            echo "::warning::The Android app is left out, because the secret DEMES_ANDROID_KEY is not set."
            only=linux,darwin,windows,js
          fi
          go run ./release -out dist -version "$GITHUB_REF_NAME" -only "$only" -home "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" -web-app "$DEMES_WEB_APP"
      - name: Check that the program calls itself this release
        run: |
          tar -xzf dist/demes_*_linux_amd64.tar.gz -C "$RUNNER_TEMP" demes
          "$RUNNER_TEMP/demes" version | grep -F "demes ${GITHUB_REF_NAME#v} ("
      - uses: actions/upload-artifact@v6
        with:
          name: dist
          path: dist
          compression-level: 0
          if-no-files-found: error

  macos:
    needs: build
    runs-on: macos-15
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: dist
          path: dist
      - name: Check the bundles with Apple's tools
        run: |
          for arch in amd64 arm64; do
            ditto -x -k dist/demes_*_darwin_"$arch".app.zip "$arch"
            plutil -lint "$arch/DeMes.app/Contents/Info.plist"
            codesign --verify --deep --strict --verbose "$arch/DeMes.app"
          done
          arm64/DeMes.app/Contents/MacOS/demes version

  publish:
    needs: [checks, build, macos]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
      packages: write
    outputs:
      latest: ${{ steps.publish.outputs.latest }}
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: dist
          path: dist
      - run: sha256sum --check SHA256SUMS
        working-directory: dist
      - name: Publish the files and the image
        id: publish
        run: |
          version=${GITHUB_REF_NAME#v}
          highest=$({ echo "$GITHUB_REF_NAME"; gh release list --exclude-drafts --exclude-pre-releases --json tagName --jq '.[].tagName'; } | sort -V | tail -1)
          tags=("$version")
          latest=false # a fix of an older version does not become the download
          if [ "$highest" = "$GITHUB_REF_NAME" ]; then
            tags+=(latest)
            latest=true
          fi
          echo "latest=$latest" >>"$GITHUB_OUTPUT"
          skopeo login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          for tag in "${tags[@]}"; do
            skopeo copy --all "oci-archive:dist/demes_${version}_image.oci.tar" "docker://ghcr.io/${GITHUB_REPOSITORY,,}:$tag"
          done
          page=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME
          gh release create "$GITHUB_REF_NAME" dist/* --verify-tag --latest="$latest" --title "DeMes $version" --notes-file - <<EOF
          Download the file for your computer:

          | system | most computers | with an ARM processor |
          |---|---|---|
          $(
            get=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/releases/download/$GITHUB_REF_NAME/demes_$version
            row() { echo "| $1 | [$4](${get}_$2_amd64.$3) | [${5:-$4}](${get}_$2_arm64.$3) |"; }
            row Windows windows msi installer
            row macOS darwin app.zip "Intel" "Apple M1 and later"
            row "Debian, Ubuntu, Mint" linux deb .deb
            row "Fedora, openSUSE" linux rpm .rpm
            [ ! -f "dist/demes_${version}_android_arm64.apk" ] || echo "| Android (preview) | | [app](${get}_android_arm64.apk) |"
          )

          [How to install it]($page/docs/install.md) · [What is new]($page/CHANGELOG.md)
          EOF

  pages: # publishes the browser app: see docs/server.md#the-browser-app
    needs: publish
    if: vars.DEMES_WEB_APP != '' && needs.publish.outputs.latest == 'true' # an older release would refuse the newer one's profiles
    runs-on: ubuntu-24.04
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deploy.outputs.page_url }}
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: dist
          path: dist
      - name: Unpack the release's site
        run: |
          mkdir site
          tar -xzf dist/demes_*_web.tar.gz -C site
          cd site && sha256sum --check --quiet SHA256SUMS
      - uses: actions/upload-pages-artifact@v5
        with:
          path: site
      - uses: actions/deploy-pages@v5
        id: deploy
