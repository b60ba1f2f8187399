# ci always runs the same seeds. This tries new ones every night, checks that every planted bug is still caught,
# and runs the chart in a real Kubernetes. Each hunt prints the command that replays it.
name: hunt
on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  hunt:
    runs-on: ubuntu-24.04
    # The hunt stops itself after 300 minutes, so that its logs are uploaded before GitHub's limit of 360.
    timeout-minutes: 330
    strategy:
      fail-fast: false
      matrix:
        part: [seeds, properties, chaos-bugs, checker-bugs]
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 24
          cache: npm
      - run: npm ci
      - run: npx nx run tools:hunt ${{ matrix.part }}
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: failures-${{ matrix.part }}
          path: store/hunt

  kubernetes:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 24
          cache: npm
      # Kubernetes, Helm and CoreDNS come from conda-forge.
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: npm ci
      - run: npx nx run tools:kubernetes
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: failures-kubernetes
          path: store/kubernetes/logs
