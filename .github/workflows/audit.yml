# Checks the locked packages for known vulnerabilities. See SECURITY.md.
name: Audit

on:
  schedule:
    - cron: '17 5 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  audit:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-node@v4
        with:
          node-version: '24'
      # The bundled packages are devDependencies.
      - run: npm audit --include=dev --package-lock-only
      - run: npm audit --include=dev --package-lock-only
        working-directory: site
