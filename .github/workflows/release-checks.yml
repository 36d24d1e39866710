# Runs `npm run check:release -- --full`, with a machine for each check. See docs/development/releasing.md.
name: Release checks

on: workflow_dispatch

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - id: list
        shell: bash
        run: |
          names=$(npm run --silent check:release -- --full --list | jq -Rnc '[inputs | split(" ")[0]] | unique')
          echo "names=$names" >> "$GITHUB_OUTPUT"

  check:
    needs: list
    name: ${{ matrix.name }}
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        name: ${{ fromJSON(needs.list.outputs.names) }}
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
          fetch-depth: 0
      - uses: ./.github/actions/set-up
      - run: >-
          sudo --preserve-env env "PATH=$PATH"
          npm run check:release -- --full ${{ matrix.name }} --seed "$GITHUB_RUN_NUMBER"
      - if: failure()
        run: sudo chown -R "$USER" dist-bench
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: ${{ matrix.name }}
          path: |
            dist-bench/failures
            dist-bench/proofs
            dist-bench/release-checks
          if-no-files-found: ignore
