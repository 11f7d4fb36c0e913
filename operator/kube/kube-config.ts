import type { KubeConfig } from '@kubernetes/client-node'
import { getErrorMessage } from '#util/errors.ts'
import { TlsKubeConfig } from './tls-kube-config.ts'

/** What the client library makes up if it finds no kubeconfig. */
const FALLBACK_SERVER = 'http://localhost:8080'
const FALLBACK_CONTEXT = 'loaded-context'

const NO_KUBECONFIG =
  'no kubeconfig was found; pass --kubeconfig, set KUBECONFIG, or create ~/.kube/config. K3s writes one to /etc/rancher/k3s/k3s.yaml'

/** Loads a kubeconfig file or, without one, the pod's service account. Throws if it cannot be read. */
export function loadKubeConfig(file?: string): KubeConfig {
  const config = new TlsKubeConfig()
  if (file) config.loadFromFile(file)
  else config.loadFromCluster()
  return config
}

/** Uses kubectl's lookup order: KUBECONFIG, ~/.kube/config, then the pod's service account. */
export function loadUserKubeConfig({ file, context }: { file?: string; context?: string }): KubeConfig {
  const config = new TlsKubeConfig()
  try {
    if (file) config.loadFromFile(file)
    else config.loadFromDefault()
  } catch (error) {
    const { code, path } = error as NodeJS.ErrnoException
    const source = file ? '--kubeconfig' : 'KUBECONFIG'
    const problem =
      code === 'ENOENT'
        ? `the kubeconfig ${path} does not exist; correct ${source}`
        : `cannot read the kubeconfig: ${getErrorMessage(error)}`
    throw new Error(problem, { cause: error })
  }
  if (
    config.getCurrentCluster()?.server === FALLBACK_SERVER &&
    config.getCurrentContext() === FALLBACK_CONTEXT
  )
    throw new Error(NO_KUBECONFIG)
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
