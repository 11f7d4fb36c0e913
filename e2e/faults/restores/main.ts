/*
 * `make faults T=e2e/faults/restores`: runs the restores in docs/guides/backup.md under inference load.
 * A failed scenario aborts the run, because it leaves the cluster broken.
 */
import { row, type Row } from '#build/report/rows.ts'
import { deleteNamespace } from '#e2e/product/campaign-namespace.ts'
import { ResponseLog, type ResponseCounts } from '#e2e/product/response-log.ts'
import { step } from '#build/common/progress.ts'
import { runOnCluster } from '../on-cluster.ts'
import { emptyVolume } from './empty-volume.ts'
import { missingObject } from './missing-object.ts'
import { newCluster } from './new-cluster.ts'
import { newUids } from './new-uids.ts'
import { olderBackup } from './older-backup.ts'
import { CLUSTER, type Scenario } from './scenario.ts'

/** `newCluster` must be last, because it replaces the cluster. */
const SCENARIOS = [emptyVolume, olderBackup, newUids, missingObject, newCluster]

await runOnCluster(CLUSTER, async (cluster, progress) => {
  const rows: Row[] = []
  for (const scenario of SCENARIOS) {
    const log = new ResponseLog()
    await step(progress, scenario.name, () => scenario.run(cluster, log, progress))
    await Promise.all(scenario.models.map(({ namespace }) => deleteNamespace(cluster, namespace)))
    rows.push(...toRows(scenario, log.counts))
  }
  return { rows }
})

function toRows({ name, downtime }: Scenario, counts: ResponseCounts): Row[] {
  const { answered, older, different, failed, examples } = counts
  const none = { goal: 0, unit: 'requests', direction: 'atMost' } as const
  const isWrong = older + different > 0
  const notes = [`${answered} responses`, ...(downtime ? [`${failed} requests failed: ${downtime}`] : [])]
  const wrong = row({
    ...none,
    name: `${name}: wrong responses`,
    value: older + different,
    note: [...notes, ...(isWrong ? examples : [])].join('; '),
  })
  if (downtime) return [wrong]
  return [wrong, row({ ...none, name: `${name}: failed requests`, value: failed, note: examples.join('; ') })]
}
