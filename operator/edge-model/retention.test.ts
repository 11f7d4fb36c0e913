import { describe, expect, it } from 'vitest'
import { buildRetentionConditions } from './retention.ts'
import type { Observation } from './types.ts'

const stored = { stored: 3, pruned: 4, volumeWarning: '' }

describe('buildRetentionConditions', () => {
  it.each([
    [undefined, stored, []],
    [undefined, undefined, []],
    [2, stored, ['HistoryLimited True HistoryLimited: versions: 3 stored, 4 pruned']],
    [0, stored, [expect.stringContaining('4 pruned; 2 beyond the limit')]],
    [undefined, { ...stored, volumeWarning: 'low' }, ['StorageAvailable False VolumeAlmostFull: low']],
  ])('reports the limit %s with the state %j', (revisionHistoryLimit, retention, expected) => {
    const observed = {
      model: { spec: { revisionHistoryLimit } },
      hub: { kind: 'known', state: { retention } },
    }
    const conditions = buildRetentionConditions(observed as unknown as Observation)
    expect(conditions.map((c) => `${c.type} ${c.status} ${c.reason}: ${c.message}`)).toEqual(expected)
  })
})
