import { describe, expect, it } from 'vitest'
import type { EdgeModelResource, FederatedRoundResource } from '#operator/resources.ts'
import { assess } from './outcome.ts'

const NOW = Date.UTC(2026, 0, 1)
const condition = (type: string) => [
  { type, status: 'True', reason: 'x', message: '', lastTransitionTime: '' },
]
const round = (status: object): FederatedRoundResource =>
  ({ metadata: { name: 'r' }, spec: { modelRef: { name: 'm' } }, status }) as never
const model = (status: object): EdgeModelResource => ({ metadata: { name: 'm' }, status }) as never
const served = model({ latestVersion: 'v2', conditions: condition('Ready') })
const completed = round({ phase: 'Completed', modelVersion: 'v2' })

describe('a run', () => {
  it.each([
    { when: 'a campaign trains', rounds: [completed, round({ phase: 'Training' })], models: [served] },
    {
      when: 'agents still serve the version before',
      rounds: [completed],
      models: [model({ latestVersion: 'v1', conditions: condition('Ready') })],
    },
    { when: 'not every agent has loaded it', rounds: [completed], models: [model({ latestVersion: 'v2' })] },
    {
      when: 'nodes may still come',
      rounds: [round({ phase: 'Waiting', waitingSince: '2025-12-31T23:59:30Z' })],
      models: [served],
    },
  ])('goes on while $when', ({ rounds, models }) => {
    expect(assess(rounds, models, NOW)).toBeUndefined()
  })

  it('is completed when every agent serves what the campaign published', () => {
    expect(assess([completed], [served], NOW)).toBe('completed')
  })

  it('is completed when the agents gave it back and serve the version before', () => {
    const status = { latestVersion: 'v1', conditions: condition('Ready') }
    const back = model({ ...status, rollout: { refusedVersions: [2], heldNodes: 0 } })
    expect(assess([completed], [back], NOW)).toBe('completed')
  })

  it('awaits no version of a model that has its name in another namespace', () => {
    const other = model({ latestVersion: 'v1', conditions: condition('Ready') })
    const elsewhere = { ...other, metadata: { ...other.metadata, namespace: 'elsewhere' } }
    expect(assess([completed], [served, elsewhere], NOW)).toBe('completed')
  })

  it.each([
    { when: 'a campaign failed', failed: round({ phase: 'Failed' }), models: [served] },
    {
      when: 'nodes are missing for a minute',
      failed: round({ phase: 'Waiting', waitingSince: '2025-12-31T23:58:30Z' }),
      models: [served],
    },
  ])('has failed when $when', ({ failed, models }) => {
    expect(assess([completed, failed], models, NOW)).toEqual({ failed })
  })

  it('has failed when an agent cannot load the model, unless a rollout will roll it back', () => {
    const failed = {
      ...model({ agents: [{ node: 'a', reason: 'ModelUnusable' }] }),
      spec: {},
    } as EdgeModelResource
    expect(assess([], [failed], NOW)).toEqual({ failed })
    expect(assess([], [{ ...failed, spec: { rollout: {} } as never }], NOW)).toBeUndefined()
  })

  it('has failed when a model needs a person', () => {
    const failed = model({ conditions: condition('Stalled') })
    expect(assess([round({ phase: 'Waiting' })], [failed], NOW)).toEqual({ failed })
  })
})
