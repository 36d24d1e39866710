name: Set up
description: Provides the shipped Node, and micromamba to install the programs of the tests.

runs:
  using: composite
  steps:
    - uses: actions/setup-node@v4
      with:
        node-version-file: scripts/node-version
    - uses: mamba-org/setup-micromamba@v2
    # Several suites run in user namespaces, which Ubuntu restricts.
    - run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      shell: bash
    # Some tests run the server from the checkout as another user.
    - run: chmod o+x "$HOME"
      shell: bash
