# Builds a draft release for a version tag. See docs/development/releasing.md.
name: Release

on:
  push:
    tags: ['v[0-9]*']

permissions:
  contents: read

jobs:
  package:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - name: Check that the package can be published under this tag
        run: |
          version=$(node -p 'require("./package.json").version')
          if [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "::error::the tag is $GITHUB_REF_NAME, but package.json has version $version"
            exit 1
          fi
          if [ "$(node -p 'Boolean(require("./package.json").private)')" = true ]; then
            echo '::error::the package is still private: see docs/development/releasing.md'
            exit 1
          fi

  check:
    needs: package
    uses: ./.github/workflows/ci.yml

  build:
    needs: package
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-node@v4
        with:
          node-version-file: scripts/node-version
      - run: npm run release
      - uses: actions/upload-artifact@v4
        with:
          name: ${{ matrix.runner }}
          path: release
          if-no-files-found: error

  draft:
    needs: [check, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          path: builds
      # Each build has the npm package and the chart; one copy of those is enough.
      - name: Merge the builds and write one list of checksums
        run: |
          mkdir release
          for build in builds/*; do
            (cd "$build" && sha256sum --check SHA256SUMS)
            cp "$build"/quorate* release/
          done
          cd release
          sha256sum quorate* > SHA256SUMS
      - name: Create the draft
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: >-
          gh release create "$GITHUB_REF_NAME" release/* --draft --verify-tag
          --title "Quorate ${GITHUB_REF_NAME#v}" --notes 'CHANGELOG.md lists the changes.'
