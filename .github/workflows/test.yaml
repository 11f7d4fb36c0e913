# Runs `make test` for each pull request.
# This workflow has never run. build/release/workflow.test.ts checks it.
name: test

on: pull_request

permissions:
  contents: read

concurrency:
  group: test-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    runs-on: ubuntu-24.04
    container:
      # The tests need root and the packages of Debian 12.
      image: node:26-bookworm
      # The test cluster creates namespaces and mounts. It also enables cgroup controllers, which fails in a private cgroup
      # namespace, whose root has processes. Without --init, nothing would reap the cluster's stopped processes.
      options: --privileged --cgroupns=host --init
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          # The compatibility tests build earlier releases from their commits, and a shallow clone skips those tests.
          fetch-depth: 0
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
        with:
          micromamba-version: 2.9.0-0
          init-shell: none
      - name: Install GCC and Python
        # Debian 12's are too old. conda's specs would write a library search path into the native kernels.
        run: |
          micromamba create --yes --prefix /opt/tools --override-channels --channel conda-forge gcc=16 "python=$(cat .python-version)"
          rm /opt/tools/lib/gcc/*/*/specs
          echo /opt/tools/bin >> "$GITHUB_PATH"
      # The checkout belongs to the runner's user, so git would reject it for root.
      - run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - run: make test
