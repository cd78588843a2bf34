# Builds the installers and the npm package, and checks each installer on a fresh machine. ci.yml and release.yml call it.
name: Installers

on:
  workflow_call:
    # installers/README.md explains them. Without them, the installers are not signed.
    secrets:
      WINDOWS_CERTIFICATE: { required: false }
      WINDOWS_PASSWORD: { required: false }
      MACOS_CERTIFICATE: { required: false }
      MACOS_PASSWORD: { required: false }
      NOTARY_KEY: { required: false }
      NOTARY_KEY_ID: { required: false }
      NOTARY_ISSUER: { required: false }

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  build:
    strategy:
      fail-fast: false
      matrix:
        include:
          # Programs that are linked on Debian 12 also run on older systems than the runner's.
          - { name: linux, os: ubuntu-24.04, container: 'rust:1.100.1-bookworm', files: dist/*.deb }
          - { name: package, os: ubuntu-24.04, container: 'rust:1.100.1-bookworm', files: dist/askee-*.tgz }
          - { name: windows, os: windows-2025, files: dist/*-setup.exe }
          - { name: macos, os: macos-15, files: dist/*.dmg }
    runs-on: ${{ matrix.os }}
    container: ${{ matrix.container }}
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          package-manager-cache: false
      - if: matrix.container
        run: git config --global --add safe.directory "$PWD"
      - if: matrix.name == 'windows'
        run: choco install nsis --no-progress --yes
      - run: npm ci

      - if: matrix.name == 'package'
        run: npm run build:native && npm run pack
      - if: matrix.name == 'linux'
        run: npm run installer -- linux --release
      - if: matrix.name == 'windows'
        run: node scripts/installer/with-keys.ts windows --release
        env:
          SIGNING_CERTIFICATE: ${{ secrets.WINDOWS_CERTIFICATE }}
          SIGNING_PASSWORD: ${{ secrets.WINDOWS_PASSWORD }}
      - if: matrix.name == 'macos'
        run: node scripts/installer/with-keys.ts macos --release
        env:
          SIGNING_CERTIFICATE: ${{ secrets.MACOS_CERTIFICATE }}
          SIGNING_PASSWORD: ${{ secrets.MACOS_PASSWORD }}
          NOTARY_KEY: ${{ secrets.NOTARY_KEY }}
          NOTARY_KEY_ID: ${{ secrets.NOTARY_KEY_ID }}
          NOTARY_ISSUER: ${{ secrets.NOTARY_ISSUER }}

      - uses: actions/upload-artifact@v7
        with:
          name: askee-${{ matrix.name }}
          path: ${{ matrix.files }}
          if-no-files-found: error
          compression-level: 0

  check:
    needs: build
    # One system's failed build does not skip the checks of the others.
    if: ${{ !cancelled() }}
    strategy:
      fail-fast: false
      matrix:
        include:
          - { name: linux, os: ubuntu-24.04 }
          - { name: windows, os: windows-2025 }
          - { name: macos, os: macos-15 }
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          package-manager-cache: false
      - uses: actions/download-artifact@v8
        with:
          name: askee-${{ matrix.name }}
          path: dist
      - if: matrix.name == 'linux'
        run: sudo apt-get update
      - id: install
        run: node scripts/installer/check.ts install

      # Each check has its own time limit, so that one that hangs leaves time for the others.
      - if: ${{ !cancelled() && steps.install.outcome == 'success' && matrix.name == 'macos' }}
        run: codesign --verify --deep /Applications/Askee.app
      - if: ${{ !cancelled() && steps.install.outcome == 'success' }}
        run: node scripts/installer/check.ts containment
        timeout-minutes: 5
      - if: ${{ !cancelled() && steps.install.outcome == 'success' }}
        run: node scripts/installer/check.ts simulate
        timeout-minutes: 10
      - if: ${{ !cancelled() && steps.install.outcome == 'success' && matrix.name == 'linux' }}
        run: sudo apt-get install --yes xvfb dbus-x11 openbox trayer dunst
      - if: ${{ !cancelled() && steps.install.outcome == 'success' }}
        run: node scripts/installer/check.ts self-test
        timeout-minutes: 15
      - if: ${{ !cancelled() && steps.install.outcome == 'success' }}
        run: node scripts/installer/check.ts remove
        timeout-minutes: 10

      - uses: actions/upload-artifact@v7
        if: ${{ !cancelled() }}
        with:
          name: self-test-${{ matrix.name }}
          path: |
            reports
            self-test.json
