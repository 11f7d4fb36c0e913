import { describe, expect, it } from 'vitest'
import type { EdgeModelResource, FederatedRoundResource } from '#operator/runtime/custom-resources.ts'
import { describeTimeouts, getOutcome } from './outcome.ts'

const NOW = Date.UTC(2026, 0, 1)
const condition = (type: string) => [
  { type, status: 'True', reason: 'x', message: '', lastTransitionTime: '' },
]
const round = (status: object): FederatedRoundResource =>
  ({ metadata: { name: 'r' }, spec: { modelRef: { name: 'm' } }, status }) as never
const model = (status: object): EdgeModelResource => ({ metadata: { name: 'm' }, status }) as never
const served = model({ latestVersion: 'v2', conditions: condition('Ready') })
const completed = round({ phase: 'Completed', modelVersion: 'v2' })

const ago = (seconds: number): string => new Date(NOW - seconds * 1000).toISOString()
/** `modelSeconds` is the age of the condition ModelReady, which a Statistics task lacks. */
function waiting(reason: string, seconds: number, modelSeconds?: number): FederatedRoundResource {
  const modelReady =
    modelSeconds === undefined ? [] : [{ type: 'ModelReady', lastTransitionTime: ago(modelSeconds) }]
  const conditions = [{ type: 'Progressing', status: 'False', reason }, ...modelReady]
  return round({ phase: 'Waiting', waitingSince: ago(seconds), conditions })
}

describe('the time limit of a wait', () => {
  it.each([
    {
      when: 'the hub has been reading the model for ten minutes',
      campaign: waiting('WaitingForModel', 600, 600),
    },
    { when: 'most of the wait was for the model', campaign: waiting('WaitingForNodes', 600, 59) },
    { when: 'the hub is unreachable', campaign: waiting('HubUnreachable', 600, 600) },
    { when: 'nodes have been missing for less than a minute', campaign: waiting('WaitingForNodes', 59, 600) },
  ])('is not reached if $when', ({ campaign }) => {
    expect(getOutcome([campaign], [served], NOW)).toBeUndefined()
    expect(describeTimeouts([campaign], NOW)).toEqual([])
  })

  it.each([
    { when: 'with a model', failed: waiting('WaitingForNodes', 600, 61) },
    { when: 'without a model', failed: waiting('WaitingForNodes', 61) },
  ])('is reached and reported after a minute without nodes, $when', ({ failed }) => {
    expect(getOutcome([completed, failed], [served], NOW)).toEqual({ failed })
    expect(describeTimeouts([completed, failed], NOW)).toEqual([
      expect.stringContaining('r timed out after waiting 60 s for nodes'),
    ])
  })
})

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

  it('fails when a campaign failed', () => {
    const failed = round({ phase: 'Failed' })
    expect(getOutcome([completed, failed], [served], NOW)).toEqual({ failed })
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
