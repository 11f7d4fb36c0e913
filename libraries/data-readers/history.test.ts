import { expect, it } from 'vitest'

import { HoldoutSplit } from '#federation/wire/generated/tributary.ts'

import { addToHistory, applyHistory, NO_HISTORY } from './history.ts'
import { splitIndices } from './split.ts'
import { extendToLabels } from './windows/time-split.ts'

it('never scores a delayed label that was trained on, and gives a restart the same samples', () => {
  const trained = new Set<number>()
  let history = NO_HISTORY
  for (let count = 2010; count < 14_000; count += 1003) {
    const spans = new Float64Array(2 * count).map((_, at) => 1.7e12 + 60_000 * (at >> 1))
    const labelRows = new Float64Array(count).map((_, sample) => Math.floor(sample / 23))
    const options = { fraction: 0.2, kind: HoldoutSplit.TAIL, seed: 1, retrains: true, spans, labelRows }
    const split = splitIndices({ count, labels: new Float32Array() }, options, 'rows')
    const samples = { count, getHashes: () => new Float64Array(), spans: extendToLabels(spans, labelRows) }
    const { training, heldOut } = applyHistory(history, split, samples)
    history = addToHistory(history, split, samples)
    for (const sample of training) trained.add(labelRows[sample]!)
    expect(heldOut.length).toBeGreaterThan(50)
    expect(heldOut.filter((sample) => trained.has(labelRows[sample]!))).toHaveLength(0)
    expect(applyHistory(history, split, samples).heldOut.join()).toBe(heldOut.join())
  }
})

it('does not bring back the samples that a drawn split has skipped', () => {
  const samples = { count: 5, getHashes: () => Float64Array.of(11, 22, 33, 44, 55), isDrawn: true }
  const split = { training: Uint32Array.of(0, 4), heldOut: Uint32Array.of(1) }
  expect(applyHistory(NO_HISTORY, split, samples)).toEqual(split)
})
