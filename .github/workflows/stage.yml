# Runs one stage of .ci/run for the other workflows.
name: stage
on:
  workflow_call:
    inputs:
      stage:
        type: string
        required: true

permissions:
  contents: read

jobs:
  run:
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ inputs.stage == 'nightly' && 150 || 45 }}
    steps:
      - uses: actions/checkout@v7
        with:
          # A nightly test of the replica's upgrades takes earlier releases from the history.
          fetch-depth: 0
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          # npm runs as root, and so never fills the cache of the runner's user.
          package-manager-cache: false
      # .ci/run takes the control plane of Kubernetes, Bun, Deno, MinIO and SeaweedFS from conda-forge.
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      # Some tests make user namespaces as another user, who must also reach the checkout.
      - run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0 && chmod o+x "$HOME"
      # The tests of disks, cgroups and SSH need root. A test that is skipped fails the job.
      - run: sudo --preserve-env=CI,CI_REQUIRE_PROGRAMS,CI_LOGS env "PATH=$PATH" bash .ci/run "$STAGE"
        env:
          STAGE: ${{ inputs.stage }}
          CI_REQUIRE_PROGRAMS: 1
          CI_LOGS: ${{ github.workspace }}/store/ci-logs
      - run: sudo chown -R "$USER" store
        if: always()
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: reports-${{ inputs.stage }}
          path: store
