import { describe, expect, it } from 'vitest'
import type { EdgeModelResource, FederatedRoundResource } from '#operator/runtime/custom-resources.ts'
import { getOutcome } from './outcome.ts'

const NOW = Date.UTC(2026, 0, 1)
const condition = (type: string) => [
  { type, status: 'True', reason: 'x', message: '', lastTransitionTime: '' },
]
const round = (status: object): FederatedRoundResource =>
  ({ metadata: { name: 'r' }, spec: { modelRef: { name: 'm' } }, status }) as never
const model = (status: object): EdgeModelResource => ({ metadata: { name: 'm' }, status }) as never
const served = model({ latestVersion: 'v2', conditions: condition('Ready') })
const completed = round({ phase: 'Completed', modelVersion: 'v2' })

describe('getOutcome', () => {
  it.each([
    { when: 'a campaign is training', rounds: [completed, round({ phase: 'Training' })], models: [served] },
    {
      when: 'one campaign failed and another is publishing',
      rounds: [round({ phase: 'Failed' }), round({ phase: 'Publishing' })],
      models: [served],
    },
    {
      when: "one campaign failed and agents have not loaded another's version",
      rounds: [round({ phase: 'Failed' }), completed],
      models: [model({ latestVersion: 'v2' })],
    },
    {
      when: 'agents still serve the previous version',
      rounds: [completed],
      models: [model({ latestVersion: 'v1', conditions: condition('Ready') })],
    },
    {
      when: 'some agents have not loaded the new version',
      rounds: [completed],
      models: [model({ latestVersion: 'v2' })],
    },
    {
      when: 'a campaign has waited less than a minute for nodes',
      rounds: [round({ phase: 'Waiting', waitingSince: '2025-12-31T23:59:30Z' })],
      models: [served],
    },
  ])('returns no outcome yet: $when', ({ rounds, models }) => {
    expect(getOutcome(rounds, models, NOW)).toBeUndefined()
  })

  it('completes when every agent serves the published version', () => {
    expect(getOutcome([completed], [served], NOW)).toBe('completed')
  })

  it('completes when the published version was rolled back and agents serve the previous one', () => {
    const status = { latestVersion: 'v1', conditions: condition('Ready') }
    const rolledBack = model({ ...status, rollout: { refusedVersions: [2], heldNodes: 0 } })
    expect(getOutcome([completed], [rolledBack], NOW)).toBe('completed')
  })

  it("does not wait for a model that has the same name as the campaign's model but is in another namespace", () => {
    const other = model({ latestVersion: 'v1', conditions: condition('Ready') })
    const elsewhere = { ...other, metadata: { ...other.metadata, namespace: 'elsewhere' } }
    expect(getOutcome([completed], [served, elsewhere], NOW)).toBe('completed')
  })

  it.each([
    { when: 'a campaign failed', failed: round({ phase: 'Failed' }), models: [served] },
    {
      when: 'a campaign has waited more than a minute for nodes',
      failed: round({ phase: 'Waiting', waitingSince: '2025-12-31T23:58:30Z' }),
      models: [served],
    },
  ])('fails when $when', ({ failed, models }) => {
    expect(getOutcome([completed, failed], models, NOW)).toEqual({ failed })
  })

  it('fails when an agent cannot load a version and no staged rollout will roll the version back', () => {
    const failed = {
      ...model({ agents: [{ node: 'a', reason: 'ModelUnusable' }] }),
      spec: {},
    } as EdgeModelResource
    expect(getOutcome([], [failed], NOW)).toEqual({ failed })
    expect(getOutcome([], [{ ...failed, spec: { rollout: {} } as never }], NOW)).toBeUndefined()
  })

  it('fails when a model is stalled', () => {
    const failed = model({ conditions: condition('Stalled') })
    expect(getOutcome([round({ phase: 'Waiting' })], [failed], NOW)).toEqual({ failed })
  })
})
