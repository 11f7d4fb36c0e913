import { expect, it } from 'vitest'
import type { EdgeModelStatus } from './edge-model.ts'
import { minimalModel } from '../testing/manifests.ts'
import { planChange, type Action } from './rollout-change.ts'

type Model = Parameters<typeof planChange>[1]

const NOW = '2026-01-02T03:04:05Z'

function createModel(versions: number[], status: EdgeModelStatus = {}): Model {
  return {
    ...minimalModel({ rollout: {} }),
    status: {
      versions: versions.map((version) => ({ version, digest: '', createdAt: NOW })),
      history: { uid: 'uid', revision: 1, highestVersion: 30, lostVersions: [3] },
      rollout: { stableVersion: 1, heldNodes: 0 },
      ...status,
    },
  }
}

const FEW = [6, 5, 1]
const MANY = [21, 20, 19, 18, 17, 16, 14, 13, 12, 11]

const ACTIONS: Action[] = ['retry', 'reject', 'undo']

it.each(ACTIONS)('`%s` fails for a version that does not exist or was lost', (action) => {
  const plan = (versions: number[], version: number) => () =>
    planChange(action, createModel(versions), { version })
  expect(plan([], 2)).toThrow('the EdgeModel has no version yet')
  expect(plan(FEW, 7)).toThrow('version 7 does not exist; the newest is 6')
  expect(plan(FEW, 4)).toThrow('version 4 does not exist; the newest are 6, 5, 1')
  expect(plan([6, 5], 4)).toThrow('version 4 does not exist')
  expect(plan(MANY, 15)).toThrow('version 15 does not exist')
  expect(plan(FEW, 3)).toThrow('the hub has lost version 3')
  expect(plan(MANY, 3)).toThrow('the hub has lost version 3')
})

it.each(ACTIONS)(
  '`%s` accepts a version that is listed in the status or is older than all listed versions',
  (action) => {
    expect(planChange(action, createModel(FEW), { version: 5 }).summary).toContain('version 5')
    expect(planChange(action, createModel(MANY), { version: 4 }).summary).toContain('version 4')
  },
)

it('`retry` without a version fails if the rejected version was lost', () => {
  const model = createModel(FEW, { rollout: { stableVersion: 1, refusedVersions: [3], heldNodes: 0 } })
  expect(() => planChange('retry', model, {})).toThrow('the hub has lost version 3')
})

it.each(['HubDataLost', 'AdoptionRequired'])(
  'refuses `retry` and `promote` but allows `abort` during recovery (reason %s)',
  (reason) => {
    const model = createModel(FEW, {
      rollout: { stableVersion: 1, candidateVersion: 6, heldNodes: 0 },
      conditions: [{ type: 'Stalled', status: 'True', reason, message: 'details', lastTransitionTime: NOW }],
    })
    expect(() => planChange('retry', model, { version: 5 })).toThrow(`stalled with ${reason}`)
    expect(() => planChange('promote', model, {})).toThrow(`stalled with ${reason}`)
    expect(planChange('abort', model, {}).patch).toEqual({ abort: { version: 6 } })
  },
)

it('names pruning as a cause if the history is limited', () => {
  const limited = {
    type: 'HistoryLimited',
    status: 'True',
    reason: '',
    message: '',
    lastTransitionTime: NOW,
  } as const
  const model = createModel([6, 5], { conditions: [limited] })
  expect(() => planChange('undo', model, { version: 1 })).toThrow('does not exist, or was pruned')
})
