# Runs the quick tests as a newcomer does. A release does not wait for them.
name: Platforms

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  test:
    name: ${{ matrix.os }}, Node ${{ matrix.node }}
    runs-on: ${{ matrix.os }}
    timeout-minutes: 20
    strategy:
      fail-fast: false
      matrix:
        include:
          - { os: ubuntu-24.04, node: '20.19' }
          - { os: ubuntu-24.04, node: '22' }
          - { os: ubuntu-24.04, node: latest }
          - { os: macos-15, node: '24' }
          - { os: windows-2025, node: '24' }
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
          path: with a space
      - uses: actions/setup-node@v4
        with:
          node-version: ${{ matrix.node }}
      - run: npm test
        working-directory: with a space
