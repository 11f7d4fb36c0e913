import { expect, it } from 'vitest'

import { listUnseen, addToHistory, NO_HISTORY } from '#data-readers/history.ts'
import type { LabeledSource } from '#data-readers/sample-set.ts'
import { sequentialIndices } from '#training/runtime/samples.ts'

import { selectEvaluated } from './compared-samples.ts'

const toSource = (count: number): LabeledSource => ({ count, fill: () => undefined })

it.each([
  { count: 100, unseen: 100, compared: 100, overlap: undefined },
  { count: 100, unseen: 20, compared: 20, overlap: { isRemovable: true, isLarge: true } },
  { count: 100, unseen: 19, compared: 100, overlap: { isRemovable: false, isLarge: true } },
  // The difference to the round's evaluation would describe one sample.
  { count: 100, unseen: 99, compared: 80, overlap: { isRemovable: true, isLarge: false } },
  { count: 30, unseen: 29, compared: 30, overlap: { isRemovable: false, isLarge: false } },
])('compares $compared of $count samples if $unseen are unseen', ({ count, unseen, compared, overlap }) => {
  const samples = { heldOut: toSource(count), unseen: sequentialIndices(unseen) }
  const evaluation = { minimumSamples: 20 }
  const selected = selectEvaluated(samples, { evaluation, isComparison: true })
  expect([selected.heldOut.count, selected.overlap]).toEqual([compared, overlap])
  expect(selectEvaluated(samples, { evaluation }).heldOut).toBe(samples.heldOut)
  expect(selectEvaluated(samples, { isComparison: true }).heldOut).toBe(samples.heldOut)
})

it('leaves out what only an earlier campaign has trained on', () => {
  // The last sample repeats the first.
  const identity = { count: 5, getHashes: () => Float64Array.of(10, 20, 30, 40, 10) }
  const earlier = { training: Uint32Array.of(0, 1, 2), heldOut: Uint32Array.of(3, 4) }
  const split = { training: Uint32Array.of(0, 1), heldOut: Uint32Array.of(2, 3, 4) }
  expect([...listUnseen(addToHistory(NO_HISTORY, earlier, identity), split, identity)]).toEqual([1, 2])
})
