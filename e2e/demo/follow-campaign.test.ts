import { expect, it } from 'vitest'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { followCampaign } from './follow-campaign.ts'

const inPhase = (phase: string, metadata = {}): string => JSON.stringify({ metadata, status: { phase } })

/** @param outputs the stdout of successive kubectl calls */
async function follow(...outputs: string[]): Promise<unknown[]> {
  const kubectl: Cluster['kubectl'] = () => Promise.resolve(outputs.shift() ?? '')
  const phases: unknown[] = []
  const ref = { namespace: 'city', name: 'traffic' }
  await followCampaign({ kubectl } as Cluster, ref, ({ phase }) => phases.push(phase))
  return phases
}

it('reports each status until the campaign completes', async () => {
  expect(await follow(inPhase('Training'), inPhase('Completed'))).toEqual(['Training', 'Completed'])
})

it.each([
  { state: 'no longer exists', output: '', want: 'was deleted' },
  {
    state: 'is being deleted',
    output: inPhase('Training', { deletionTimestamp: 'now' }),
    want: 'was deleted',
  },
  { state: 'has failed', output: inPhase('Failed'), want: 'failed: phase Failed' },
])('fails immediately if the campaign $state', async ({ output, want }) => {
  await expect(follow(output, inPhase('Completed'))).rejects.toThrow(`FederatedRound traffic ${want}`)
})
