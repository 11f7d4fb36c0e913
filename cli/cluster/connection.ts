// Selects the cluster, user and namespace as kubectl does.
import { getNamespace, loadUserKubeConfig } from '#operator/kube/kube-config.ts'

export interface ConnectionFlags {
  namespace?: string
  context?: string
  kubeconfig?: string
  as?: string
  asGroup?: string[]
}

type KubeConfig = ReturnType<typeof loadUserKubeConfig>

export const USER_AGENT = 'kubectl-tributary'

export function loadConnection(flags: ConnectionFlags): { config: KubeConfig; namespace: string } {
  const { context, kubeconfig: file, namespace } = flags
  const config = loadUserKubeConfig({ ...(file && { file }), ...(context && { context }) })
  impersonate(config, flags)
  return { config, namespace: namespace ?? getNamespace(config) }
}

/** Adds impersonation headers to every request, because the Kubernetes client cannot impersonate groups. */
function impersonate(config: KubeConfig, { as, asGroup }: ConnectionFlags): void {
  if (as === undefined && !asGroup) return
  // The API server ignores an empty user and would apply the caller's own permissions.
  if (!as) throw new Error('--as must name a user; --as-group also requires it')
  const headers = { 'Impersonate-User': as, ...(asGroup && { 'Impersonate-Group': asGroup }) }
  const applyCredentials = config.applyToHTTPSOptions.bind(config)
  config.applyToHTTPSOptions = async (options) => {
    await applyCredentials(options)
    options.headers = Object.assign({}, options.headers, headers)
  }
}
