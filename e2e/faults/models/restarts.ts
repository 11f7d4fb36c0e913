/* Counts container starts of the hub and the agents, to detect restarts. */
import { row, type Row } from '#build/report/rows.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { listObjects, NAMESPACE } from '#e2e/product/install.ts'

interface Pod {
  metadata: { uid: string; labels?: Record<string, string> }
  status?: { containerStatuses?: { restartCount: number }[] }
}

/** Number of container starts by pod UID. */
type Starts = ReadonlyMap<string, number>

const PROGRAMS = { 'the hub': ['hub'], 'the agents': ['agent', 'agent-fetcher'] }

export async function countStarts(
  cluster: Cluster,
  components = Object.values(PROGRAMS).flat(),
): Promise<Starts> {
  const selector = `--selector=app.kubernetes.io/component in (${components.join(',')})`
  const pods = await listObjects<Pod>(cluster, 'pods', `--namespace=${NAMESPACE}`, selector)
  return new Map(
    pods.map(({ metadata, status }) => [
      metadata.uid,
      (status?.containerStatuses ?? []).reduce((sum, { restartCount }) => sum + restartCount + 1, 0),
    ]),
  )
}

/** Returns two report rows: the restart counts of the hub and the agents. A replaced pod counts as a restart. */
export async function restartsSince(cluster: Cluster, before: Starts): Promise<Row[]> {
  return Promise.all(
    Object.entries(PROGRAMS).map(async ([name, components]) => {
      const now = [...(await countStarts(cluster, components))]
      const restarts = now.reduce((sum, [uid, starts]) => sum + starts - (before.get(uid) ?? 0), 0)
      return row({
        name: `restarts of ${name}`,
        value: restarts,
        goal: 0,
        direction: 'atMost',
        unit: 'restarts',
      })
    }),
  )
}
