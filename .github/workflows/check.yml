# Checks each change, also on the systems that .ci/run cannot reach: see docs/releasing.md.
name: check

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: check-${{ github.event_name }}-${{ github.ref }} # a push does not cancel the nightly run
  cancel-in-progress: true

defaults:
  run:
    shell: bash

jobs:
  readme:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-24.04, windows-2025, macos-15]
    runs-on: ${{ matrix.os }}
    timeout-minutes: ${{ startsWith(matrix.os, 'windows') && 90 || 45 }}
    steps:
      - name: Use the fast disk for temporary files # syncing is many times slower in the default folder
        if: runner.os == 'Windows'
        shell: pwsh
        run: Add-Content -Path $env:GITHUB_ENV -Value "TMP=$env:RUNNER_TEMP", "TEMP=$env:RUNNER_TEMP"
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          fetch-depth: 0 # the earlier releases are built from the history
      - uses: actions/setup-go@v6
        with:
          go-version: 1.27.x
          check-latest: true
      - name: Start a node as the README says
        run: bash .ci/start
      - name: Chat in three terminals, and kill the host
        if: ${{ !cancelled() }}
        run: go test ./test -count=1 -v -run '^(TestThreeTerminalsChat|TestAnotherHostsWhenTheHostIsKilled)$'
      - run: go test -timeout 30m ./...
        if: ${{ !cancelled() }}
      - name: Open the app twice
        if: ${{ !cancelled() && runner.os == 'macOS' }}
        run: bash .ci/bundle

  gate:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          fetch-depth: 0 # the earlier releases are built from the history
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - name: Run the gate # privileged, because the tests make a namespace
        run: |
          docker run --rm --init --privileged --volume "$PWD:/source:ro" --volume "$(npm prefix --global):/opt/node:ro" golang:1.27-trixie bash -c \
            'PATH=/opt/node/bin:$PATH && git config --global --add safe.directory "*" && git clone --quiet /source /demes && bash /demes/.ci/run'

  all:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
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
      - name: Run every test # privileged, because the tests make a namespace
        run: |
          docker run --rm --init --privileged --volume "$PWD:/source:ro" --volume "$(npm prefix --global):/opt/node:ro" golang:1.27-trixie bash -c \
            'PATH=/opt/node/bin:$PATH && git config --global --add safe.directory "*" && git clone --quiet /source /demes && bash /demes/.ci/run all'

  vulnerabilities:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: 1.27.x
          check-latest: true
      - run: go run golang.org/x/vuln/cmd/govulncheck@v1.11.0 ./...

  android:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: 1.27.x
          check-latest: true
      - name: Build the app, and a node for this computer
        run: |
          sudo apt-get update && sudo apt-get install -y aapt android-framework-res apksigner zipalign
          mkdir -p ~/.cache
          docker run --rm --volume ~/.cache:/root/.cache --volume "$PWD/.ci:/ci:ro" debian:12 bash /ci/android
          go run ./release -out dist -only android
          go build -o "$RUNNER_TEMP/demes" ./cmd/demes
      - name: Start the emulator # this image has root, and translates programs for Arm
        timeout-minutes: 15
        run: |
          sudo chmod a+rw /dev/kvm
          sudo rm -rf "$ANDROID_HOME/ndk" /usr/share/dotnet # the emulator starts only with 7.4 GB free, after its image
          export ANDROID_AVD_HOME=$RUNNER_TEMP/avd
          mkdir "$ANDROID_AVD_HOME"
          image='system-images;android-35;google_apis;x86_64'
          "$ANDROID_HOME/cmdline-tools/latest/bin/sdkmanager" emulator platform-tools "$image" < <(yes) >/dev/null
          "$ANDROID_HOME/cmdline-tools/latest/bin/avdmanager" create avd --name phone --package "$image" --device pixel_6
          "$ANDROID_HOME/emulator/emulator" -avd phone -no-window -no-audio -no-snapshot -no-metrics -gpu swiftshader_indirect >"$RUNNER_TEMP/emulator.log" 2>&1 &
          echo "$ANDROID_HOME/platform-tools" >>"$GITHUB_PATH"
          until [ "$("$ANDROID_HOME/platform-tools/adb" shell getprop sys.boot_completed)" = 1 ]; do
            kill -0 $! || { cat "$RUNNER_TEMP/emulator.log"; exit 1; }
            sleep 5
          done
      - name: Join a chat from the app
        run: bash .ci/emulator dist/demes_*_android_arm64.apk "$RUNNER_TEMP/demes"
