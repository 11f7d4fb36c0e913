// Checks that an installed release works, by training and serving the example.
import { row, type Row } from '#build/report/rows.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { EXAMPLE, startCampaign } from '#e2e/product/campaign-namespace.ts'
import { waitForCompletion, waitForRollout } from '#e2e/product/campaign-status.ts'
import { edgeNodes } from '#e2e/product/install.ts'

const MINUTE = 60_000

export async function trainAndServe(cluster: Cluster, namespace: string, rounds: number): Promise<Row[]> {
  const ref = { namespace, name: EXAMPLE }
  const nodes = edgeNodes(cluster).length
  const completion = { minUpdates: nodes, deadlineSeconds: 300 }
  await startCampaign(cluster, namespace, { rounds, completion })
  const { status } = await waitForCompletion(cluster, ref, 10 * MINUTE)
  const { status: model } = await waitForRollout(cluster, ref, 5 * MINUTE, 'v2')
  const [serving = 0] = (model?.updated ?? '').split('/').map(Number)
  return [
    row({ name: 'rounds completed', value: status?.history?.length ?? 0, goal: rounds, unit: 'rounds' }),
    row({ name: 'nodes that serve the merged model', value: serving, goal: nodes, unit: 'nodes' }),
  ]
}
