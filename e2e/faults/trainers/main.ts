/* `make faults T=e2e/faults/trainers`: kills and failures around a Python trainer in real containers. */
import { row, type Row } from '#build/report/rows.ts'
import { defaultTopology } from '#e2e/cluster/topology.ts'
import { ALLOW_TRAINERS, loadTrainerImage } from '#e2e/product/trainer/campaign.ts'
import { step } from '#build/common/progress.ts'
import { productUp } from '#e2e/product/up.ts'
import { runOnCluster } from '../on-cluster.ts'
import { type Deletion, type DeletionResult, DELETIONS, runDeletion } from './deleted-directory.ts'
import { type Failure, type FailureResult, FAILURES, FAULTY_NODE, runFailure } from './failures.ts'
import { type KillResult, runWithKills } from './kills.ts'

const NONE = { goal: 0, direction: 'atMost' } as const
/** Without the limit, the kubelet would wait five minutes after a container's sixth kill. */
const topology = { ...defaultTopology, maxRestartSeconds: 1 }

function toKillRows({ kills, rounds, ledgerErrors, digest, baselineDigest }: KillResult): Row[] {
  const count = (name: string): number => kills.filter((each) => each === name).length
  return [
    row({
      name: 'kills',
      value: kills.length,
      goal: 100,
      unit: 'kills',
      note: `${count('trainer')} of a trainer, ${count('train')} of Tributary’s container, ${count('hub')} of the hub`,
    }),
    row({
      name: 'updates lost, counted twice or made from a wrong local state',
      value: ledgerErrors.length,
      unit: 'updates',
      ...NONE,
      note: [`${rounds} rounds on four nodes`, ...ledgerErrors.slice(0, 8)].join('; '),
    }),
    row({
      name: 'published files that differ from those of a run without kills',
      value: digest === baselineDigest ? 0 : 1,
      unit: 'files',
      ...NONE,
    }),
  ]
}

function toFailureRow(failure: Failure, { updates, reasons, outcome }: FailureResult): Row {
  const explained = [...reasons.keys()].some((reason) => failure.reason.test(reason))
  const checks = [explained, updates.join() === failure.updates.join()]
  return row({
    name: `${failure.name}: wrong update counts or missing reason`,
    value: checks.filter((passed) => !passed).length,
    unit: 'checks',
    ...NONE,
    note: `${updates.join(' and ') || 'no'} updates, ${outcome}, node reported as ${[...reasons.keys()].join(', ')}`,
  })
}

function toDeletionRow({ name }: Deletion, { missingUpdates, warning }: DeletionResult): Row {
  const checks = [missingUpdates === 0, warning?.startsWith(`node ${FAULTY_NODE}:`)]
  return row({
    name: `${name}: missing updates or missing warning`,
    value: checks.filter((passed) => !passed).length,
    unit: 'checks',
    ...NONE,
    note: `${missingUpdates} updates missing, ${warning === undefined ? 'no warning' : 'LocalStateLost reported'}`,
  })
}

await runOnCluster(
  { name: 'trainers', topology },
  async (cluster, progress) => {
    await step(progress, 'trainer image', () => loadTrainerImage(cluster))
    const rows = toKillRows(await runWithKills(cluster, (line) => progress.note(line)))
    const overruns = []
    for (const failure of FAILURES) {
      const result = await step(progress, failure.name, () => runFailure(cluster, failure))
      for (const [reason, message] of result.reasons) progress.note(`${reason}: ${message}`)
      rows.push(toFailureRow(failure, result))
      overruns.push(result.overrunSeconds)
    }
    const name = 'longest time that a round with a failure ran past its deadlines'
    rows.push(row({ name, value: Math.max(...overruns), goal: 5, unit: 's', direction: 'atMost' }))
    for (const deletion of DELETIONS)
      rows.push(
        toDeletionRow(deletion, await step(progress, deletion.name, () => runDeletion(cluster, deletion))),
      )
    return { rows }
  },
  (cluster, progress) => productUp(cluster, progress, ALLOW_TRAINERS),
)
