// A connection that lasts for days, and so outlives the credentials that the kubeconfig had at the start.
import { type ConnectionFlags, loadConnection } from '../cluster/connection.ts'

const MIN_RELOAD_INTERVAL_MS = 5_000

export interface LastingConnection extends ReturnType<typeof loadConnection> {
  /** Reads the credentials again, in case the user has logged in since. */
  readonly reload: () => void
}

export function loadLastingConnection(flags: ConnectionFlags, now: () => number): LastingConnection {
  const { config, namespace } = loadConnection(flags)
  // `kubectl config use-context` must not change the cluster or the user of a running dashboard.
  const pinned = { ...flags, context: config.getCurrentContext() }
  let reloadedAt = -Infinity
  const reload = (): void => {
    if (now() - reloadedAt < MIN_RELOAD_INTERVAL_MS) return
    reloadedAt = now()
    try {
      const fresh = loadConnection(pinned).config
      // Credentials for another server must not be sent to this one.
      if (fresh.getCurrentCluster()?.server === config.getCurrentCluster()?.server)
        config.applyToHTTPSOptions = fresh.applyToHTTPSOptions.bind(fresh)
    } catch {
      // The file may be half written. The pages keep reporting the rejected credentials, and the next 401 retries.
    }
  }
  return { config, namespace: namespace || 'default', reload }
}
