name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  check:
    name: ${{ matrix.os }}, Node ${{ matrix.node }}
    runs-on: ${{ matrix.os }}
    timeout-minutes: 40
    strategy:
      fail-fast: false
      matrix:
        # Everything runs on the Node that releases ship, and the quick tests on the others.
        include:
          - { os: ubuntu-24.04, node: '24', run: .ci/run }
          - { os: ubuntu-24.04, node: '20.19', run: npm test }
          - { os: ubuntu-24.04, node: '22', run: npm test }
          - { os: ubuntu-24.04, node: latest, run: npm test }
          - { os: macos-15, node: '24', run: npm test }
          - { os: windows-2025, node: '24', run: npm test }
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
          # The upgrade tests build the last release from its commit.
          fetch-depth: 0
      - uses: actions/setup-node@v4
        with:
          node-version: ${{ matrix.node }}
          cache: npm
      # The tests download etcd and promtool with apt, which needs current package lists.
      - if: runner.os == 'Linux'
        run: sudo apt-get update
      - run: ${{ matrix.run }}
