# Builds a release when a tag such as v1.2.3 is pushed, installs it on K3s and kind, attests its files, and attaches
# them to a draft on GitHub. A manual run only builds and installs.
# This workflow has never run. build/release/workflow.test.ts checks it.
#
# To push the images and the chart too, set the repository's variables REGISTRY_HOST, REGISTRY_PATH and REGISTRY_USER,
# and the secret REGISTRY_PASSWORD.
name: release

on:
  push:
    tags: ['v*']
  workflow_dispatch:

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-24.04
    # The images take their C library from the Debian release that builds them.
    container: node:26-bookworm
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
        with:
          micromamba-version: 2.9.0-0
          init-shell: none
      - name: Install GCC
        # Debian 12's is too old. conda's specs would write a library search path into the native kernels.
        run: |
          micromamba create --yes --prefix /opt/tools --override-channels --channel conda-forge gcc=16
          rm /opt/tools/lib/gcc/*/*/specs
          echo /opt/tools/bin >> "$GITHUB_PATH"
      - run: make release
        env:
          RELEASE_URL: ${{ github.server_url }}/${{ github.repository }}/releases/download/${{ github.ref_name }}
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: release
          path: dist/release
          if-no-files-found: error
          compression-level: 0

  # Follows docs/guides/install.md on a cluster of one node. These jobs have never run.
  install:
    needs: build
    strategy:
      fail-fast: false
      matrix:
        include:
          - { cluster: k3s, arch: amd64, runner: ubuntu-24.04 }
          - { cluster: k3s, arch: arm64, runner: ubuntu-24.04-arm }
          - { cluster: kind, arch: amd64, runner: ubuntu-24.04 }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    defaults:
      run:
        # Naming the shell turns on pipefail, so that a failed download fails its step.
        shell: bash
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: release
          path: dist/release
      # The runners' own Helm changes with their images. This is the version that the tests use.
      - uses: azure/setup-helm@9bc31f4ebc9c6b171d7bfbaa5d006ae7abdb4310 # v5.0.1
        with:
          version: v4.2.0

      - name: Create a K3s cluster
        if: matrix.cluster == 'k3s'
        timeout-minutes: 10
        env:
          INSTALL_K3S_VERSION: v1.34.10+k3s1
          # The runner's kubectl is too new for this Kubernetes, so K3s' own replaces it.
          INSTALL_K3S_SYMLINK: force
          # By default, only root can read the kubeconfig.
          K3S_KUBECONFIG_MODE: '644'
          K3S_NODE_NAME: edge-1
        # The script returns before the node and the Helm controller's CRDs exist.
        run: |
          curl -fsSL "https://raw.githubusercontent.com/k3s-io/k3s/${INSTALL_K3S_VERSION/+/%2B}/install.sh" | sh -
          echo KUBECONFIG=/etc/rancher/k3s/k3s.yaml >> "$GITHUB_ENV"
          kubectl wait node/edge-1 --for=create --timeout=2m
          kubectl wait node/edge-1 --for=condition=Ready --timeout=2m
          kubectl wait crd/helmchartconfigs.helm.cattle.io --for=create --timeout=2m
          kubectl wait crd/helmchartconfigs.helm.cattle.io --for=condition=Established --timeout=2m
      - name: Install the bundles
        if: matrix.cluster == 'k3s'
        run: |
          kubectl label node edge-1 node-role.kubernetes.io/edge=true
          kubectl apply -f - <<EOF
          apiVersion: helm.cattle.io/v1
          kind: HelmChartConfig
          metadata: { name: tributary, namespace: kube-system }
          spec:
            valuesContent: |
          $(sed 's/^/    /' charts/tributary/values-one-node.yaml)
          EOF
          sudo tar -xmC /var/lib/rancher/k3s -f dist/release/k3s-edge-*-${{ matrix.arch }}.tar
          sudo tar -xmC /var/lib/rancher/k3s -f dist/release/k3s-server-*-${{ matrix.arch }}.tar
          kubectl --namespace kube-system wait job/helm-install-tributary --for=create --timeout=2m
          kubectl --namespace kube-system wait job/helm-install-tributary --for=condition=Complete --timeout=5m

      - name: Create a kind cluster
        if: matrix.cluster == 'kind'
        uses: helm/kind-action@ef37e7f390d99f746eb8b610417061a60e82a6cc # v1.14.0
        with:
          version: v0.33.0
          node_image: kindest/node:v1.34.11@sha256:44e222ee2132dab25ff87301682f89eb82c7880ea3a1bf543bfe9708fd08d67d
          kubectl_version: v1.34.3
          # `kind load` looks for this name, which is not the action's default.
          cluster_name: kind
      - name: Install the images and the chart
        if: matrix.cluster == 'kind'
        run: |
          kind load image-archive dist/release/operator-*-${{ matrix.arch }}.tar
          kind load image-archive dist/release/edge-agent-*-${{ matrix.arch }}.tar
          kubectl label node kind-control-plane node-role.kubernetes.io/edge=true
          kubectl create namespace tributary-system
          kubectl label namespace tributary-system pod-security.kubernetes.io/enforce=privileged
          helm install tributary dist/release/tributary-chart-*.tgz \
            --namespace tributary-system --set listNodes=true --values charts/tributary/values-one-node.yaml

      # K3s imports the archives in the background. These pods use both images, so they also show that it has finished.
      - name: Wait for the pods
        run: |
          kubectl --namespace tributary-system rollout status deployment/tributary-operator --timeout=3m
          kubectl --namespace tributary-system rollout status statefulset/tributary-hub --timeout=3m
          kubectl --namespace tributary-system rollout status daemonset/tributary-agent --timeout=3m
      - run: helm test tributary --namespace tributary-system --logs
      - name: Show the cluster's state
        if: failure()
        timeout-minutes: 3
        run: |
          set +e -x
          kubectl get nodes,pods,persistentvolumeclaims --all-namespaces --output wide
          kubectl get events --all-namespaces --sort-by .lastTimestamp
          kubectl --namespace tributary-system logs --selector app.kubernetes.io/name=tributary --all-containers --prefix --tail 200 --ignore-errors
          if command -v k3s; then
            kubectl --namespace kube-system logs job/helm-install-tributary
            sudo k3s ctr images list
            sudo journalctl --unit k3s --no-pager --lines 300
          fi

  # This job and the next have write permissions, so they run none of the repository's code.
  attest:
    needs: build
    if: github.event_name == 'push'
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      id-token: write
      attestations: write
    steps:
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: release
          path: release
      - uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        with:
          subject-path: release/*

  draft:
    needs: build
    if: github.event_name == 'push'
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: release
          path: release
      - uses: softprops/action-gh-release@b4309332981a82ec1c5618f44dd2e27cc8bfbfda # v3.0.0
        with:
          draft: true
          files: release/**
          fail_on_unmatched_files: true

  # Users can pull what this job pushes at once, so it waits for the installations. A draft still needs a person's approval.
  publish:
    needs: install
    if: github.event_name == 'push' && vars.REGISTRY_HOST != ''
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: release
          path: dist/release
      - uses: docker/login-action@4907a6ddec9925e35a0a9e82d7399ccc52663121 # v4.1.0
        with:
          registry: ${{ vars.REGISTRY_HOST }}
          username: ${{ vars.REGISTRY_USER }}
          password: ${{ secrets.REGISTRY_PASSWORD }}
      - run: make publish FROM=dist/release
        env:
          REGISTRY: ${{ vars.REGISTRY_HOST }}/${{ vars.REGISTRY_PATH }}
