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
  test:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-24.04, ubuntu-24.04-arm, windows-2025, macos-15]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          # The compatibility tests run released commits.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 24
          cache: npm
      - run: npm ci
      - run: npm run simulate
      - run: npm test
        env:
          # The quick suite, as on a contributor's machine. The heavy one needs root on Debian.
          CI: 'false'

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

      - name: Install, compute with kernel containment, and remove
        if: matrix.system == 'linux'
        run: |
          sudo apt-get update
          sudo apt-get install --yes ./dist/askee_*.deb ./dist/askee-desktop_*.deb
          askee doctor
          askee doctor --json | jq --exit-status '.executor | .tier == "contained" and .engine == "wasmtime"'
          askee simulate --nodes 3 --workload primes
          sudo DEBIAN_FRONTEND=noninteractive apt-get purge --yes askee askee-desktop
      - name: Install, compute with kernel containment, and remove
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
          Start-Process -Wait "$env:LOCALAPPDATA/Programs/Askee/Uninstall.exe" /S
          if (Test-Path "$env:LOCALAPPDATA/Programs/Askee") { throw 'Askee was not removed' }
      - name: Verify the signature, and compute with kernel containment
        if: matrix.system == 'macos'
        run: |
          hdiutil attach dist/*-arm64.dmg
          codesign --verify --deep /Volumes/Askee/Askee.app
          askee=/Volumes/Askee/Askee.app/Contents/Resources/askee/node_modules/askee/lib/apps/cli/bin/askee.js
          "$askee" doctor
          "$askee" doctor --json | jq --exit-status '.executor | .tier == "contained" and .engine == "wasmtime"'
          "$askee" simulate --nodes 3 --workload primes

      - uses: actions/upload-artifact@v5
        with:
          name: askee-${{ matrix.system }}
          path: ${{ matrix.files }}
          if-no-files-found: error
          compression-level: 0
