# Runs every test. See docs/development/testing.md.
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
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
          # The tests of upgrades build earlier releases.
          fetch-depth: 0
      - uses: ./.github/actions/set-up
      # The tests of full disks and power cuts mount file systems.
      - run: sudo --preserve-env env "PATH=$PATH" .ci/run
