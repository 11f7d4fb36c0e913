// The package's index would add its WebSocket and tar clients to the bundles.
import { KubeConfig } from '@kubernetes/client-node/dist/config.js'

/** Loads a kubeconfig file or, without one, the pod's service account. Throws if it cannot be read. */
export function loadKubeConfig(file?: string): KubeConfig {
  const config = new KubeConfig()
  if (file) config.loadFromFile(file)
  else config.loadFromCluster()
  return config
}

/** Uses kubectl's lookup order: KUBECONFIG, ~/.kube/config, then the pod's service account. */
export function loadUserKubeConfig({ file, context }: { file?: string; context?: string }): KubeConfig {
  const config = new KubeConfig()
  if (file) config.loadFromFile(file)
  else config.loadFromDefault()
  if (context !== undefined) {
    const names = config.getContexts().map(({ name }) => name)
    if (!names.includes(context))
      throw new Error(`context ${JSON.stringify(context)} not found; available contexts: ${names.join(', ')}`)
    config.setCurrentContext(context)
  }
  return config
}

export function getNamespace(config: KubeConfig): string {
  return config.getContextObject(config.getCurrentContext())?.namespace ?? 'default'
}
