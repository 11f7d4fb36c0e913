// `tributary dashboard`: serves the pages for a cluster until Ctrl-C.
import { once } from 'node:events'
import { Registry } from 'prom-client'
import { startDashboard } from '#dashboard/server/http/server.ts'
import { ClusterSource } from '#dashboard/server/sources/cluster.ts'
import type { Installation } from '#dashboard/server/sources/watched-fleet.ts'
import { sanitize } from '#insights/sanitize.ts'
import { createClock } from '#util/clock.ts'
import type { KubeClient } from '#operator/kube/api.ts'
import { createKubeClient } from '#operator/kube/client.ts'
import { createKubeMetrics } from '#operator/kube/metrics.ts'
import { collectionPath } from '#operator/kube/paths.ts'
import { createTransport, type Transport } from '#operator/kube/transport.ts'
import { edgeModels } from '#operator/runtime/custom-resources.ts'
import { createDetailReader } from '#operator/runtime/detail-reader.ts'
import { type ConnectionFlags, USER_AGENT } from '../cluster/connection.ts'
import { readServerTime } from '../cluster/server-time.ts'
import { readSystem } from '../cluster/system.ts'
import type { Dependencies } from '../dependencies.ts'
import { print } from '../output/print.ts'
import { loadLastingConnection } from './connection.ts'

export interface ClusterDashboardFlags extends ConnectionFlags {
  allNamespaces?: true
  port?: number
}

/** Leaves time for a credential plugin that asks the user to log in. */
const TIMEOUT_MS = 30_000

export async function serveDashboard(
  flags: ClusterDashboardFlags,
  dependencies: Dependencies,
): Promise<void> {
  const { now, random } = dependencies
  const clock = createClock({ now, monotonic: () => performance.now() })
  const { config, reload, ...connection } = loadLastingConnection(flags, () => clock.monotonic())
  const namespace = flags.allNamespaces ? undefined : connection.namespace
  // Rejects an invalid namespace now, which an informer would retry forever.
  collectionPath(edgeModels, namespace)
  await using dashboard = await startDashboard({ port: flags.port ?? 0 })
  const metrics = createKubeMetrics(new Registry())
  const client = createKubeClient(config, { metrics, userAgent: USER_AGENT, timeoutMs: TIMEOUT_MS })
  const transport = createTransport(config, USER_AGENT)
  const title = config.getCurrentContext()
  await using source = new ClusterSource({
    title,
    namespace,
    client,
    clock,
    random,
    onUnauthorized: reload,
    details: createDetailReader(transport),
    readInstallation: () => readInstallation(client, transport, now),
  })
  await source.requireObjects()
  dashboard.show(source)
  const stopped = Promise.race([once(process, 'SIGINT'), once(process, 'SIGTERM')])
  const scope = namespace === undefined ? 'all namespaces' : `namespace ${namespace}`
  await print(`Showing ${scope} of ${sanitize(title)} until Ctrl-C.\nDashboard: ${dashboard.url}\n`)
  await stopped
  // Requests to an unresponsive server would delay the exit, and nothing needs saving.
  process.exit(0)
}

async function readInstallation(
  client: KubeClient,
  transport: Transport,
  now: () => number,
): Promise<Installation> {
  const system = await readSystem(client)
  const serverTime = await readServerTime(transport, TIMEOUT_MS)
  const readAt = serverTime ?? now()
  return { system: { ...system, readAt }, clockOffsetMs: readAt - now() }
}
