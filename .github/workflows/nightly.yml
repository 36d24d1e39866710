# Runs the checks that take too long for a pull request. See docs/development/testing.md.
name: Nightly

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  check:
    name: ${{ matrix.name }}
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    strategy:
      fail-fast: false
      matrix:
        include:
          # Both simulator runs fail if their schedules miss a rare event.
          - name: simulator profiles
            run: QUORATE_TEST_FACTOR=6 npm run test:slow -- test/sim/profiles
          # A factor adds the tests named @nightly.
          - name: thorough unit and process tiers
            run: QUORATE_TEST_FACTOR=2 npm test
          - name: thorough slow tier
            run: QUORATE_TEST_FACTOR=2 npm run test:slow
          - name: packages as root
            run: sudo env "PATH=$PATH" QUORATE_TEST_FACTOR=2 npm run test:slow -- test/release test/docs
          # Each night has new seeds. Those above 100,000 include standbys and reverts.
          - name: simulator
            run: >-
              npm run sim -- --seeds 5000 --from $((100001 + GITHUB_RUN_NUMBER * 5000))
              --failures dist-bench/failures
          - name: recovery drills
            run: npm run sim -- drills --recovery --count 2000 --from $((1 + GITHUB_RUN_NUMBER * 2000))
          - name: mutants
            run: npm run sim:mutants -- --keep-seeds
          # Four nights cover the matrix. Faults that need root are reported as skipped.
          - name: chaos
            run: >-
              npm run chaos -- --part $((1 + GITHUB_RUN_NUMBER % 4))/4 --seed $GITHUB_RUN_NUMBER
              --retries 3 --keep dist-bench/failures
          - name: robustness of schedules
            run: npm run prove -- robustness schedules changed bugs
          - name: robustness of processes
            run: npm run prove -- robustness processes --count 64
          - name: TLA+
            run: npm run prove -- tla
          - name: Kubernetes
            run: npm run prove -- kubernetes
          - name: etcd
            run: npm run prove -- etcd
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
          # The tests of upgrades build earlier releases.
          fetch-depth: 0
      - uses: actions/setup-node@v4
        with:
          node-version: '24'
          cache: npm
      - if: contains(matrix.run, 'prove') || startsWith(matrix.name, 'thorough')
        uses: actions/setup-go@v5
        with:
          go-version: stable
          cache: false
      # The tests download etcd and promtool with apt, which needs current package lists.
      - run: sudo apt-get update
      # Several suites run in user namespaces, which Ubuntu restricts.
      - run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - run: ${{ matrix.run }}
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: ${{ matrix.name }}
          path: |
            dist-bench/failures
            dist-bench/proofs
          if-no-files-found: ignore
