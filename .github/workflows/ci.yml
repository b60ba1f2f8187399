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
    strategy:
      fail-fast: false
      matrix:
        stage: [check, unit, integration, system]
    uses: ./.github/workflows/stage.yml
    with:
      stage: ${{ matrix.stage }}

  readme:
    runs-on: ${{ matrix.os }}
    timeout-minutes: 20
    strategy:
      fail-fast: false
      matrix:
        os: [macos-latest, windows-latest]
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - run: npm ci
      - run: npx nx run-many -t build bundle
      - run: node tools/platforms/readme-commands.mjs
