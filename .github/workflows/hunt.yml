# ci always runs the same seeds. This tries new ones every night, and checks that every planted bug is still caught.
# Each job prints the command that replays it; tools/hunt.mjs runs the same on a developer's machine.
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
