/* `make faults T=e2e/faults/models`: applies twenty pathological or large models while a background campaign runs. */
import { row, type Row } from '#build/report/rows.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import type { Progress } from '#build/common/progress.ts'
import { defaultTopology } from '#e2e/cluster/topology.ts'
import { EXAMPLE, startCampaign } from '#e2e/product/campaign-namespace.ts'
import { waitForRound } from '#e2e/product/campaign-status.ts'
import { edgeNodes } from '#e2e/product/install.ts'
import { runOnCluster } from '../on-cluster.ts'
import { placeTrialData, tryModel, type ApplyResult } from './apply-model.ts'
import { MODEL_FILES } from './files.ts'
import { BackgroundCampaign } from './background-campaign.ts'
import { restartsSince, countStarts } from './restarts.ts'
import { installWithServer, withModelFile } from './source.ts'

/** With only two edge nodes, rounds are short. One of the two neither trains nor serves the test models. */
const TOPOLOGY = { ...defaultTopology, nodes: defaultTopology.nodes.slice(0, 3) }

const NAMESPACE = 'models'
const MINUTE = 60_000

await runOnCluster({ name: 'models', topology: TOPOLOGY }, runSuite, installWithServer)

async function runSuite(cluster: Cluster, progress: Progress): Promise<{ rows: Row[] }> {
  const names = Object.keys(MODEL_FILES)
  const [node = ''] = edgeNodes(cluster)
  const ref = { namespace: NAMESPACE, name: EXAMPLE }
  await startCampaign(cluster, NAMESPACE, {
    rounds: 100_000,
    completion: { minUpdates: 2, deadlineSeconds: 300 },
  })
  await placeTrialData(cluster, NAMESPACE, node)
  await waitForRound(cluster, ref, {
    what: 'its first rounds',
    timeoutMs: 5 * MINUTE,
    when: ({ history }) => (history?.length ?? 0) > 1,
  })
  const starts = await countStarts(cluster)
  const background = new BackgroundCampaign(cluster, ref)
  const verdicts: ApplyResult[] = []
  for (const name of names) {
    const model = { namespace: NAMESPACE, name }
    const verdict = await withModelFile(cluster, model, async (source) =>
      tryModel(cluster, model, { source, node, look: async () => background.poll() }),
    )
    verdicts.push(verdict)
    progress.note(`${name}: ${verdict.outcome}. ${verdict.message}`)
  }
  await background.waitForNextRound()
  return { rows: [...toRows(verdicts), background.row(), ...(await restartsSince(cluster, starts))] }
}

function toRows(verdicts: readonly ApplyResult[]): Row[] {
  const count = (outcome: ApplyResult['outcome']): number =>
    verdicts.filter((verdict) => verdict.outcome === outcome).length
  const neither = verdicts.filter(({ outcome }) => outcome === 'neither')
  return [
    row({
      name: 'models rejected or trained',
      value: count('refused') + count('trained'),
      goal: verdicts.length,
      unit: 'models',
      note: [
        `${String(count('refused'))} rejected with a reason, ${String(count('trained'))} trained`,
        ...neither.map(({ name, message }) => `${name}: ${message}`),
      ].join('; '),
    }),
  ]
}
