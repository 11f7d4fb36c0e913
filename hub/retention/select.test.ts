import { describe, expect, it } from 'vitest'
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import type { Model } from '../models/stored-model.ts'
import { selectPrunable } from './select.ts'

const versions = [1, 2, 3, 4, 5].map((version) => ({ version }))
const plan = { uid: 'model', servingNodes: [], revisionHistoryLimit: 0 }
const findNewestVersion = (campaign: string) => (campaign === 'published' ? versions[2] : undefined)
const started = { uid: 'new', plan: { modelUid: 'model' }, start: { baseVersion: 2 } }

describe('selectPrunable', () => {
  it.each([
    ['all but the latest', {}, [], [1, 2, 3, 4]],
    ['those beyond the limit', { plan: { ...plan, revisionHistoryLimit: 3 } }, [], [1]],
    ['none within the limit', { plan: { ...plan, revisionHistoryLimit: 9 } }, [], []],
    ['none without a limit', { plan: { ...plan, revisionHistoryLimit: undefined } }, [], []],
    ['none during a recovery', { isFrozen: true }, [], []],
    ['none on an unconfirmed volume', { mayBeOutdated: true }, [], []],
    ['not the base of new campaigns', { base: versions[0] }, [], [2, 3, 4]],
    ['not a pending export', { exportQueue: { pendingVersions: [4] } }, [], [1, 2, 3]],
    ['not the base of a running campaign', {}, [started], [1, 3, 4]],
    ['not the newest version of a running campaign', {}, [{ ...started, uid: 'published' }], [1, 4]],
    [
      'the base of a finished campaign',
      {},
      [{ ...started, plan: { modelUid: 'model', finished: true } }],
      [1, 2, 3, 4],
    ],
    [
      "regardless of another model's campaign",
      {},
      [{ ...started, plan: { modelUid: 'other' } }],
      [1, 2, 3, 4],
    ],
  ])('selects %s', (_name, changes, campaigns, expected) => {
    const model = { plan, versions, findNewestVersion, deleted: new AbortController(), ...changes }
    const selected = selectPrunable(model as unknown as Model, campaigns as unknown as Campaign[])
    expect(selected.map(({ version }) => version)).toEqual(expected)
  })
})
