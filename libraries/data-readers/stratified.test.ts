import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'

import { HoldoutSplit } from '#federation/wire/generated/tributary.ts'
import { Random } from '#training/random.ts'

import { type Split, splitIndices } from './split.ts'
import { splitSamples } from './testing/samples.ts'
import { noteUnevenSplit } from './label-notes.ts'

/** Sorted by class. The feature is the row number. */
function toSortedSamples(sizes: readonly number[]) {
  const y = Int32Array.from(sizes.flatMap((size, label) => new Array<number>(size).fill(label)))
  return { x: Float32Array.from(y, (_, row) => row), y, count: y.length }
}

const split = (samples: Parameters<typeof splitSamples>[0], changes: Partial<Split> = {}) =>
  splitSamples(samples, { fraction: 0.2, kind: HoldoutSplit.STRATIFIED, seed: 1, ...changes }, 'rows.csv')

describe('a stratified split', () => {
  it('holds out each class in proportion, keeps a training sample of each, and loses no row', async () => {
    const classes = fc.array(fc.integer({ min: 1, max: 60 }), { minLength: 2, maxLength: 8 })
    const property = fc.property(classes, fc.constantFrom(0, 0.1, 0.25, 0.5), (sizes, fraction) => {
      const samples = toSortedSamples(sizes)
      const { training, heldOut } = split(samples, { fraction })
      for (const [label, size] of sizes.entries()) {
        const held = [...heldOut.y].filter((one) => one === label).length
        expect(Math.abs(held - size * fraction)).toBeLessThan(1.5)
        expect(held).toBeLessThan(size)
      }
      expect(Float32Array.of(...training.x, ...heldOut.x).sort()).toEqual(samples.x)
    })
    await fc.assert(property)
  })

  it('never holds out the only sample of a class', () => {
    expect([...split(toSortedSamples([1, 1, 1, 1, 6]), { fraction: 0.5 }).heldOut.y]).toEqual([4, 4, 4, 4])
  })

  it('depends only on the seed, so the survey and restarted pods hold out the same rows', () => {
    const samples = toSortedSamples([40, 10])
    const { x } = split(samples).heldOut
    expect(split({ ...samples, y: Float32Array.from(samples.y) }).heldOut.x).toEqual(x)
    expect(split(samples, { seed: 2 }).heldOut.x).not.toEqual(x)
  })

  it('draws samples with several labels at random, and says so', () => {
    const settings = { kind: HoldoutSplit.STRATIFIED, fraction: 0.5, seed: 1 }
    const samples = { count: 4, labels: Int32Array.of(0, 1, 1, 0, 0, 0, 1, 1) }
    const { report, ...sides } = splitIndices(samples, settings, 'tokens.csv')
    expect(sides).toEqual(splitIndices(samples, { ...settings, kind: HoldoutSplit.RANDOM }, 'tokens.csv'))
    expect(report?.notes).toEqual([expect.stringContaining('several labels')])
  })

  it.each([
    { what: 'numbers', y: Float32Array.of(0.5, 1), spans: undefined, says: 'exactly one class label' },
    { what: 'no labels', y: new Float32Array(), spans: undefined, says: 'exactly one class label' },
    { what: 'windows', y: Int32Array.of(0, 1), spans: Float64Array.of(0, 1, 1, 2), says: 'would share rows' },
  ])('rejects $what', ({ y, spans, says }) => {
    expect(() => split({ x: Float32Array.of(1, 2), y, count: 2 }, { spans })).toThrow(says)
  })
})

it.each([HoldoutSplit.TAIL, HoldoutSplit.RANDOM, HoldoutSplit.STRATIFIED])(
  'holds out all windows with fraction 1 and %s',
  (kind) => {
    const spans = Float64Array.of(0, 1, 1, 2, 2, 3)
    const { training, heldOut } = split(toSortedSamples([2, 1]), { fraction: 1, kind, spans, border: 2 })
    expect([training.count, heldOut.count]).toEqual([0, 3])
  },
)

describe('the note about a Tail split', () => {
  function noteTail(labels: Int32Array): string[] {
    const samples = { labels, count: labels.length }
    return noteUnevenSplit(
      samples,
      splitIndices(samples, { fraction: 0.2, kind: HoldoutSplit.TAIL, seed: 1 }, ''),
    )
  }

  it.each([[[50, 50]], [[50, 50, 50]], [new Array<number>(10).fill(30)]])(
    'appears for sorted classes of %j',
    (sizes) => {
      const notes = noteTail(toSortedSamples(sizes).y)
      expect(notes).toEqual([expect.stringContaining('sorted by label')])
      expect(notes.join()).not.toMatch(/\d/)
    },
  )

  it.each([[[25, 25]], [[95, 5]], [new Array<number>(10).fill(8)], [new Array<number>(200).fill(2)]])(
    'does not appear for shuffled classes (case %#)',
    (sizes) => {
      for (let seed = 0; seed < 50; seed++) {
        const { y } = toSortedSamples(sizes)
        const order = Uint32Array.from(y)
        new Random(seed, 0).shuffle(order)
        expect(noteTail(Int32Array.from(order))).toEqual([])
      }
    },
  )
})
