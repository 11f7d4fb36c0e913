// The cluster tools, in build order. They come from conda-forge if possible, and are otherwise built from Go modules.
// Each module's go.mod pins the version of that build. Editing an entry forces a rebuild.

/** These packages have every tool but kind and K3s' Helm controller. */
export const toolPackages = [
  'kubernetes-server==1.34.3',
  'kubernetes-node==1.34.3',
  'kubernetes-client==1.34.3',
  'kubernetes-helm==4.2.0',
  'etcd==3.4.16',
]

export interface Tool {
  readonly name: string
  /** Directory under build/tools/modules whose go.mod pins the tool. */
  readonly module: string
  readonly package: string
  /** Linker variables that embed the version: `%v` is the version in go.mod, e.g. v1.34.5. */
  readonly versionOf?: { readonly module: string; readonly variables: readonly string[] }
}

const kubernetesVersion = {
  module: 'k8s.io/kubernetes',
  variables: [
    'k8s.io/component-base/version.gitVersion=%v',
    'k8s.io/component-base/version.gitMajor=%M',
    'k8s.io/component-base/version.gitMinor=%m',
    'k8s.io/client-go/pkg/version.gitVersion=%v',
  ],
}

const kubernetes = (name: string): Tool => ({
  name,
  module: 'kubernetes',
  package: `k8s.io/kubernetes/cmd/${name}`,
  versionOf: kubernetesVersion,
})

export const tools = {
  etcd: { name: 'etcd', module: 'etcd', package: 'go.etcd.io/etcd/server/v3' },
  'kube-apiserver': kubernetes('kube-apiserver'),
  kubectl: kubernetes('kubectl'),
  'kube-controller-manager': kubernetes('kube-controller-manager'),
  'kube-scheduler': kubernetes('kube-scheduler'),
  kubelet: kubernetes('kubelet'),
  'kube-proxy': kubernetes('kube-proxy'),
  helm: {
    name: 'helm',
    module: 'helm',
    package: 'helm.sh/helm/v4/cmd/helm',
    versionOf: { module: 'helm.sh/helm/v4', variables: ['helm.sh/helm/v4/internal/version.version=%v'] },
  },
  kind: { name: 'kind', module: 'kind', package: 'sigs.k8s.io/kind' },
  'helm-controller': {
    name: 'helm-controller',
    module: 'helm-controller',
    package: 'github.com/k3s-io/helm-controller',
  },
} as const satisfies Record<string, Tool>

export type ToolName = keyof typeof tools

/** Tools that the cluster tests need. They include an API server and, for the chart tests, Helm. */
export const apiServerTools: readonly ToolName[] = ['etcd', 'kube-apiserver', 'kubectl', 'helm']
export const netnsTools: readonly ToolName[] = [
  ...apiServerTools,
  'kube-controller-manager',
  'kube-scheduler',
  'kubelet',
  'kube-proxy',
]
export const kindTools: readonly ToolName[] = ['kind', 'kubectl', 'helm']
