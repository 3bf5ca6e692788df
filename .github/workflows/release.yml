# Runs the release gate on a tag, and attaches the packages that it has tested. See docs/develop/releasing.md.
name: Release

on:
  push:
    tags: ['v[0-9]*']

permissions:
  contents: read

jobs:
  version:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - name: Compare the tag with Cargo.toml
        run: grep -xF "version = \"${GITHUB_REF_NAME#v}\"" Cargo.toml

  gate:
    needs: version
    uses: ./.github/workflows/steps.yml
    with:
      names: all
      packaged: true

  # The only job that can write. It runs none of the project's code.
  publish:
    needs: gate
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: packages
          path: packages
      - name: Attach the packages
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          (cd packages && sha256sum --check SHA256SUMS)
          gh release view "$GITHUB_REF_NAME" >/dev/null ||
            gh release create "$GITHUB_REF_NAME" --verify-tag --draft --title "Watchword ${GITHUB_REF_NAME#v}" --notes 'See CHANGELOG.md.'
          gh release upload "$GITHUB_REF_NAME" packages/*
