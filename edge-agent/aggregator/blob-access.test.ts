import { describe, expect, it } from 'vitest'

import type { TierPlan } from '#federation/wire/generated/tributary.ts'

import { listPrefetchBlobs, listPlanBlobs } from './blob-access.ts'

const blob = (name: string) => ({ digest: `sha256:${name}`, size: 1 })
const deltas = [
  { baseDigest: 'sha256:older', blob: blob('last step') },
  { baseDigest: 'sha256:oldest', blob: blob('step before') },
]

function plan(offered: typeof deltas): TierPlan {
  const basis = {
    round: 2,
    parameters: blob('parameters'),
    learningRate: 1,
    population: 1,
    counted: [],
    failed: [],
  }
  return {
    epoch: 1,
    plan: undefined,
    start: undefined,
    merged: undefined,
    settledRound: 0,
    tokenKeys: undefined,
    agentUsername: '',
    basis: { ...basis, deltas: offered },
  }
}

const names = (blobs: readonly { digest: string }[]) => blobs.map(({ digest }) => digest.slice(7))

describe('blob downloads by an edge controller', () => {
  it('prefetches the newest delta, or the full parameters if there are no deltas', () => {
    expect(names(listPrefetchBlobs(plan([])))).toEqual(['parameters'])
    expect(names(listPrefetchBlobs(plan(deltas)))).toEqual(['last step'])
  })

  it('fetches the full parameters or any delta on request', () => {
    expect(names(listPlanBlobs(plan(deltas)))).toEqual(['parameters', 'last step', 'step before'])
  })
})
