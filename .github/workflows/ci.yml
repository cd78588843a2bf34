# Tests on real Linux, Windows and macOS machines, and builds their installers. Check changes with actionlint.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

defaults:
  run:
    shell: bash

jobs:
  # The system packages are Debian 12's, and the tests create namespaces and mounts.
  ci:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      image: rust:1-bookworm
      options: --privileged --init --shm-size=8g
    steps:
      - uses: actions/checkout@v5
        with:
          # The compatibility tests run released commits.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 20
          cache: npm
      - uses: actions/setup-go@v6
        with:
          go-version: stable
          cache: false
      - uses: mamba-org/setup-micromamba@v2
      - run: apt-get update && apt-get install --yes default-jre-headless maven python3-pip python3-venv
      - run: git config --global --add safe.directory "$PWD" && rustup component add clippy
      - run: .ci/run

  other-systems:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-24.04-arm, windows-2025, macos-15]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 24
          cache: npm
      # Unlike npm test, this fails if the native sandbox does not build.
      - run: npm ci && npm run build:native
      - run: npm run simulate
      - run: npm test
        env:
          # These systems lack Debian's packages, so the run lists skipped tests instead of failing.
          CI: 'false'

  first-command:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-24.04, windows-2025, macos-15]
        versions:
          - { node: 20, npm: bundled }
          - { node: 22, npm: bundled }
          - { node: 24, npm: bundled }
          - { node: 24, npm: 12 }
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    defaults:
      run:
        shell: bash
        working-directory: my projects
    env:
      # The runners have build tools, which a stock computer lacks.
      ASKEE_NATIVE: skip
      NODE_GYP_FORCE_PYTHON: missing
    steps:
      - uses: actions/checkout@v5
        with:
          path: my projects
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: ${{ matrix.versions.node }}
          check-latest: true
          package-manager-cache: false
      - if: matrix.versions.npm != 'bundled'
        run: npm install --global npm@${{ matrix.versions.npm }}
      - run: npm ci && npm run simulate
      - run: npm run pack && npm install -g ./dist/askee-*.tgz
      - run: askee simulate --nodes 3 --workload primes

  installer:
    strategy:
      fail-fast: false
      matrix:
        include:
          - { system: linux, os: ubuntu-24.04, files: 'dist/*.deb' }
          - { system: windows, os: windows-2025, files: dist/*-x64-setup.exe }
          - { system: macos, os: macos-15, files: dist/*-arm64.dmg }
    runs-on: ${{ matrix.os }}
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 24
          cache: npm
      - if: matrix.system == 'windows'
        run: choco install nsis --no-progress --yes
      - run: npm ci
      - run: npm run installer -- ${{ matrix.system }}

      - name: Install, compute with kernel containment, run the self-test, and remove
        if: matrix.system == 'linux'
        run: |
          sudo apt-get update
          sudo apt-get install --yes ./dist/askee_*.deb ./dist/askee-desktop_*.deb
          askee doctor
          askee doctor --json | jq --exit-status '.executor | .tier == "contained" and .engine == "wasmtime"'
          askee simulate --nodes 3 --workload primes
          sudo apt-get install --yes xvfb dbus-x11 openbox trayer dunst
          xvfb-run --auto-servernum --server-args='-screen 0 1280x800x24 -noreset' dbus-run-session -- bash -c '
            openbox & dunst & trayer --edge top --align left --widthtype request --SetDockType false &
            askee self-test --output reports --json > self-test.json' || true
          sudo DEBIAN_FRONTEND=noninteractive apt-get purge --yes askee askee-desktop
      - name: Install, compute with kernel containment, run the self-test, and remove
        if: matrix.system == 'windows'
        shell: pwsh
        run: |
          $PSNativeCommandUseErrorActionPreference = $true
          Start-Process -Wait (Get-Item dist/*-x64-setup.exe) /S
          $askee = "$env:LOCALAPPDATA/Microsoft/WindowsApps/askee.cmd"
          & $askee doctor
          $executor = (& $askee doctor --json | ConvertFrom-Json).executor
          if ($executor.tier -ne 'contained' -or $executor.engine -ne 'wasmtime') { throw 'wasmtime is not contained' }
          & $askee simulate --nodes 3 --workload primes
          $PSNativeCommandUseErrorActionPreference = $false
          & $askee self-test --output reports --json | Set-Content self-test.json
          $global:LASTEXITCODE = 0
          Start-Process -Wait "$env:LOCALAPPDATA/Programs/Askee/Uninstall.exe" /S
          if (Test-Path "$env:LOCALAPPDATA/Programs/Askee") { throw 'Askee was not removed' }
      - name: Verify the signature, install, compute with kernel containment, and run the self-test
        if: matrix.system == 'macos'
        run: |
          hdiutil attach dist/*-arm64.dmg
          codesign --verify --deep /Volumes/Askee/Askee.app
          cp -R /Volumes/Askee/Askee.app /Applications
          askee=/Applications/Askee.app/Contents/Resources/bin/askee
          "$askee" doctor
          "$askee" doctor --json | jq --exit-status '.executor | .tier == "contained" and .engine == "wasmtime"'
          "$askee" simulate --nodes 3 --workload primes
          "$askee" self-test --output reports --json > self-test.json || true

      - uses: actions/upload-artifact@v5
        if: ${{ !cancelled() }}
        with:
          name: self-test-${{ matrix.system }}
          path: |
            reports
            self-test.json
      - name: Judge the self-test
        env:
          # These checks need a permission that only a person can give. All others must pass.
          EXCUSED: ${{ matrix.system == 'macos' && 'qr-code notification' || '' }}
        run: |
          test -s self-test.json
          jq --raw-output '.checks[] | "- \(.status): \(.name): \(.detail)"' self-test.json | tee -a "$GITHUB_STEP_SUMMARY"
          jq --exit-status '[.checks[] | select(.status != "passed") | .name] - (env.EXCUSED | split(" ")) == []' self-test.json

      - uses: actions/upload-artifact@v5
        with:
          name: askee-${{ matrix.system }}
          path: ${{ matrix.files }}
          if-no-files-found: error
          compression-level: 0
