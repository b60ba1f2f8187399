# ci always runs the same seeds. This tries new ones every night, checks that every planted bug is still caught,
# finds Jepsen's results again, upgrades from the last release and compares speed with it, and runs the chart in a real Kubernetes.
# It also runs the nightly stage of .ci/run, a thorough chaos run, an hour of the leak test, the conformance test of the faults,
# the benchmark `scaling` at its real sizes, and the installs with each supported npm.
# Each seed search prints the command that replays it.
name: nightly
on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  nightly:
    uses: ./.github/workflows/stage.yml
    with:
      stage: nightly

  thorough:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - run: npm ci
      # A power loss needs root.
      - run: sudo --preserve-env=CI env "PATH=$PATH" npx nx run chaos:test --thorough
      - run: sudo chown -R "$USER" store
        if: failure()
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: failures-thorough
          path: store/seaworthy-kv

  leaks:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - run: npm ci
      - run: npx nx run tools:leaks --minutes 60 --snapshots store/leaks
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: failures-leaks
          path: store/leaks

  conformance:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        node: [26, latest]
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: ${{ matrix.node }}
          cache: npm
      - run: sudo apt-get update && sudo apt-get install -y debian-archive-keyring debootstrap faketime openssh-server
      - run: npm ci
      # The image gets this job's Node.js.
      - run: sudo env "PATH=$PATH" bash tools/offline-base-image.sh
      - run: sudo --preserve-env=CI env "PATH=$PATH" npx nx run chaos:conformance

  conformance-on-debian-kernel:
    runs-on: ubuntu-24.04
    container: node:26-bookworm
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v7
      - run: >-
          apt-get update && apt-get install -y --no-install-recommends
          busybox-static e2fsprogs iproute2 iptables kmod linux-image-amd64 qemu-system-x86
      - run: npm ci
      - run: npx nx run chaos:build
      - run: bash tools/platforms/stock-kernel.sh / npm run conformance --workspace packages/chaos namespaces

  toolchains:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      # The toolchains take their Node.js from conda-forge.
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - run: npm ci
      - run: npx nx run tools:toolchains
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: failures-toolchains
          path: store/toolchains

  seed-search:
    runs-on: ubuntu-24.04
    # The search stops itself after 300 minutes, so that its logs are uploaded before GitHub's limit of 360.
    timeout-minutes: 330
    strategy:
      fail-fast: false
      matrix:
        part: [seeds, properties, chaos-bugs, checker-bugs]
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - run: npm ci
      - run: npx nx run tools:seed-search ${{ matrix.part }}
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: failures-${{ matrix.part }}
          path: store/seed-search

  jepsen:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - run: micromamba create -y -q -p /opt/mongodb -c conda-forge mongodb
      # The runner's image has MySQL, whose packages conflict with those of MariaDB.
      - run: sudo apt-get update && sudo apt-get purge -y 'mysql-server*' 'mysql-client*'
      - run: >-
          sudo env RUNLEVEL=1 DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends
          faketime galera-4 mariadb-server nats-server rabbitmq-server redis-server rsync zookeeper
      - run: npm ci
      # A power loss needs root.
      - run: sudo --preserve-env=CI env "PATH=$PATH:/opt/mongodb/bin" npx nx run chaos:jepsen
      # Two releases of etcd come from conda-forge.
      - run: sudo --preserve-env=CI env "PATH=$PATH" npx vitest run --config .config/vitest.tiers.config.ts etcd-upgrade
      - run: sudo chown -R "$USER" store
        if: failure()
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: failures-jepsen
          path: store/jepsen

  speed:
    runs-on: ubuntu-24.04
    timeout-minutes: 40
    steps:
      - uses: actions/checkout@v7
        with:
          # The check builds the last release.
          fetch-depth: 0
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - run: npm ci
      - run: npx nx run tools:upgrade
      - run: npx nx run tools:bench check

  scaling:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - run: npm ci
      # The rows of the four APIs. The limit for the rows named `job:` is an absolute time, which a shared runner cannot judge.
      - run: 'npx nx run tools:bench scaling --only native: --only http: --only lines: --only etcd:'

  kubernetes:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      # Kubernetes, Helm and CoreDNS come from conda-forge.
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - run: npm ci
      - run: npx nx run tools:kubernetes
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: failures-kubernetes
          path: store/kubernetes/logs
