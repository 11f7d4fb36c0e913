// Personalization scenario: training pods hand their local parameters over to the agents through the node's disk.
import { predict } from '#cli/testing/predict.ts'
import type { EdgeModelStatus } from '#crds/edge-model/edge-model.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { startCampaign } from './campaign-namespace.ts'
import { type Ref, waitForCompletion, waitForRollout } from './campaign-status.ts'
import { edgeNodes } from './install.ts'
import { deterministicSpec } from './kill-scenario.ts'

const MINUTE = 60_000

export interface PersonalResult {
  readonly status: EdgeModelStatus['personalization']
  /** Each node's output for the same sample, as JSON. */
  readonly outputs: string[]
}

export async function servePersonalized(
  cluster: Cluster,
  ref: Ref,
  sample: number[],
): Promise<PersonalResult> {
  const personalization = {
    type: 'LocalParameters',
    localParameters: { names: ['*.bias'] },
    serve: 'Personalized',
  }
  await startCampaign(cluster, ref.namespace, { ...deterministicSpec(cluster), rounds: 2, personalization })
  await waitForCompletion(cluster, ref, 10 * MINUTE)
  const nodes = edgeNodes(cluster)
  const status = await waitFor(
    { what: 'every node to serve or reject its parameters', timeoutMs: 3 * MINUTE },
    async () => {
      const { personalization: counts } = (await waitForRollout(cluster, ref, 3 * MINUTE, 'v2')).status ?? {}
      return counts && counts.personalized + (counts.rejected ?? 0) === nodes.length ? counts : undefined
    },
  )
  const outputs = []
  for (const node of nodes) {
    const agent = `http://${await cluster.agentAddress(node)}`
    outputs.push(JSON.stringify((await predict(agent, `${ref.namespace}.${ref.name}`, [sample])).rows))
  }
  return { status, outputs }
}
