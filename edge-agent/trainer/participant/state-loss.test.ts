import { expect, it } from 'vitest'

import { isStateLost, type StateFacts } from './state-loss.ts'

const STORED = [{ name: 'trainer', file: 'trainer-1', digest: 'sha256:1' }]
const AFTER_DELETION: StateFacts = { hasContributed: true, previous: undefined, read: {}, written: STORED }

it.each<[string, Partial<StateFacts>, boolean]>([
  ['the directory was deleted', {}, true],
  ['only the state is missing or corrupt', { previous: STORED }, true],
  ['the state is intact', { previous: STORED, read: { trainer: '/work/state/trainer-0' } }, false],
  ['the node takes part for the first time', { hasContributed: false }, false],
  ['its earlier updates were all late', { hasContributed: false, previous: STORED }, false],
  ['the training stores no state', { written: [] }, false],
  ['the trainer begins to store state', { previous: [] }, false],
])('%s', (_name, changes, isLost) => {
  expect(isStateLost({ ...AFTER_DELETION, ...changes })).toBe(isLost)
})
