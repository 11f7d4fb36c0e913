import { expect, it } from 'vitest'
import { type Campaign, followCampaign } from './follow-campaign.ts'

const inPhase = (phase: 'Training' | 'Completed' | 'Failed', metadata = {}): Campaign => ({
  metadata,
  status: { phase },
})

/** @param outputs the results of successive reads */
async function follow(...outputs: (Campaign | undefined)[]): Promise<unknown[]> {
  const phases: unknown[] = []
  await followCampaign(
    'traffic',
    async () => outputs.shift(),
    ({ phase }) => phases.push(phase),
  )
  return phases
}

it('reports each status until the campaign completes', async () => {
  expect(await follow(inPhase('Training'), inPhase('Completed'))).toEqual(['Training', 'Completed'])
})

it.each([
  { state: 'no longer exists', output: undefined, want: 'was deleted' },
  {
    state: 'is being deleted',
    output: inPhase('Training', { deletionTimestamp: 'now' }),
    want: 'was deleted',
  },
  { state: 'has failed', output: inPhase('Failed'), want: 'failed: phase Failed' },
])('fails immediately if the campaign $state', async ({ output, want }) => {
  await expect(follow(output, inPhase('Completed'))).rejects.toThrow(`FederatedRound traffic ${want}`)
})
