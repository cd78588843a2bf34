# Publishes the installers, the npm package and the Python wheel of a tag. installers/README.md describes a release.
name: Release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  installers:
    uses: ./.github/workflows/installers.yml
    secrets: inherit

  assemble:
    needs: installers
    if: ${{ !cancelled() }}
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    env:
      ASKEE_NATIVE: skip
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          package-manager-cache: false
      - run: npm ci
      - uses: actions/download-artifact@v8
        with:
          pattern: askee-*
          merge-multiple: true
          path: out/files
      - run: node scripts/installer/assemble-release.ts out/files --tag "$GITHUB_REF_NAME" > out/notes.md
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: out
          compression-level: 0

  # The only job that may write runs no code of the repository or its dependencies.
  publish:
    needs: [installers, assemble]
    if: ${{ !cancelled() && needs.assemble.result == 'success' }}
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: release
      - run: gh release create "$GITHUB_REF_NAME" files/* --verify-tag --notes-file notes.md --draft="$IS_DRAFT"
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
          # After a failed check, a maintainer decides whether to publish.
          IS_DRAFT: ${{ needs.installers.result != 'success' }}
