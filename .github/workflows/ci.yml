# The checks are listed once, in .ci/run, which also runs on a developer's machine.
name: ci
on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        node: [20, 22, 24, 26]
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: ${{ matrix.node }}
          cache: npm
      # .ci/run takes the control plane of Kubernetes, Bun and Deno from conda-forge.
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: bash .ci/run
        env:
          CI_SUDO: 1
          CI_REQUIRE_PROGRAMS: 1
          CI_LOGS: ${{ github.workspace }}/store/ci-logs
      - uses: actions/upload-artifact@v4
        if: always()
        with:
          name: reports-node-${{ matrix.node }}
          path: store
