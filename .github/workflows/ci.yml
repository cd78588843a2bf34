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
      # A newer clippy has new warnings, which count as errors.
      image: rust:1.100.1-bookworm
      options: --privileged --init --shm-size=8g
    steps:
      - uses: actions/checkout@v7
        with:
          # The compatibility tests run released commits.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - uses: actions/setup-go@v6
        with:
          go-version: '1.27'
          cache: false
      - uses: mamba-org/setup-micromamba@v3
      # setup-python has no builds for Debian.
      - run: |
          micromamba create --yes --prefix /opt/python --override-channels --channel conda-forge python=3.15 pip
          echo /opt/python/bin >> "$GITHUB_PATH"
      # Rust keeps linking with Debian's cc, because static programs crash if conda-forge's links them.
      - run: |
          micromamba create --yes --prefix /opt/gcc --override-channels --channel conda-forge gcc=16 gxx=16
          ln -s /opt/gcc/bin/{gcc,g++} /usr/local/bin
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      # Debian's Maven only downloads the current one.
      - run: |
          apt-get update && apt-get install --yes maven
          (cd /tmp && mvn --batch-mode dependency:unpack -Dartifact=org.apache.maven:apache-maven:3.10.3:tar.gz:bin -DoutputDirectory=/opt)
          echo /opt/apache-maven-3.10.3/bin >> "$GITHUB_PATH"
      - run: git config --global --add safe.directory "$PWD" && rustup component add clippy
      # Docker mounts the RAM disk with noexec, and the tests would then use the slower disk.
      - run: mount -o remount,exec /dev/shm
      - run: .ci/run

  other-systems:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-24.04-arm, windows-2025, macos-15]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - uses: actions/setup-python@v7
        with:
          python-version: '3.15'
      - id: install
        run: npm ci
      # Unlike npm test, this fails if the native sandbox does not build.
      - run: npm run build:native
        timeout-minutes: 30
      - if: ${{ !cancelled() && steps.install.outcome == 'success' }}
        run: npm run simulate
        timeout-minutes: 15
      - if: ${{ !cancelled() && steps.install.outcome == 'success' }}
        run: npm test
        env:
          # These systems lack Debian's packages, so the run lists skipped tests instead of failing.
          CI: 'false'

  first-command:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-24.04, windows-2025, macos-15]
        npm: [bundled, 12]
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
      - uses: actions/checkout@v7
        with:
          path: my projects
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          check-latest: true
          package-manager-cache: false
      - if: matrix.npm != 'bundled'
        run: npm install --global npm@${{ matrix.npm }}
      - id: install
        run: npm ci
      - run: npm run simulate
        timeout-minutes: 15
      - if: ${{ !cancelled() && steps.install.outcome == 'success' }}
        id: package
        run: npm run pack && npm install -g ./dist/askee-*.tgz
      - if: ${{ !cancelled() && steps.package.outcome == 'success' }}
        run: askee simulate --nodes 3 --workload primes

  installers:
    uses: ./.github/workflows/installers.yml
