import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'

import type { Samples, TrainingManifest } from '#training/index.ts'
import { BINARY_LABEL } from '#training/manifest.ts'
import { HoldoutSplit } from '#federation/wire/generated/tributary.ts'

import type { SampleTable } from './read.ts'
import { fitToModel, toSamples } from './dataset.ts'
import { readDatasetConfiguration } from './configuration.ts'
import { splitSamples } from './testing/samples.ts'
import type { TrainingFailure } from '#federation/wire/training-failures.ts'

type ModelSpec = Pick<TrainingManifest, 'input' | 'label' | 'loss'>

function manifest(changes: Partial<ModelSpec> = {}): TrainingManifest {
  const spec: ModelSpec = {
    loss: { type: 'SoftmaxCrossEntropy' },
    input: { name: 'x', shape: [8, 1, 2], type: 'float32' },
    label: { name: 'y', shape: [8], type: 'int32', classes: 3 },
    ...changes,
  }
  return spec as TrainingManifest
}

const VALUES: ModelSpec['label'] = { name: 'y', shape: [8, 1], type: 'float32' }

function table(changes: Partial<SampleTable> = {}): SampleTable {
  return {
    path: '/data/rows.csv',
    featureColumns: ['a', 'b'],
    labelColumns: ['y'],
    classes: 0,
    rows: 2,
    rowsRead: 2,
    features: Float32Array.of(1, 2, 3, 4),
    labels: Float32Array.of(0, 2),
    ...changes,
  }
}

function catchError(run: () => unknown): TrainingFailure {
  try {
    run()
  } catch (error) {
    return error as TrainingFailure
  }
  throw new Error('expected an error')
}

describe('readDatasetConfiguration', () => {
  it('applies the default limits', () => {
    const read = readDatasetConfiguration('{"path":"/data/a/rows.csv.gz","labelColumns":["y"]}', '/data')
    expect(read).toEqual({
      path: '/data/a/rows.csv.gz',
      labelColumns: ['y'],
      maximumBytes: 2 ** 32,
      maximumRows: 5e7,
    })
  })

  it.each([
    { name: 'invalid JSON', json: 'path=/data/x.csv', want: 'expected a JSON object' },
    { name: 'a missing path', json: '{"labelColumns":["y"]}', want: 'path' },
    {
      name: 'an empty list of labels',
      json: '{"path":"/data/x.csv","labelColumns":[]}',
      want: 'labelColumns',
    },
    {
      name: 'a directory path',
      json: '{"path":"/data/x/","labelColumns":["y"]}',
      want: 'the absolute path of a file',
    },
    {
      name: 'an unknown field',
      json: '{"path":"/data/x.csv","labelColumns":["y"],"lables":1}',
      want: 'lables',
    },
    {
      name: 'a path outside the data directory',
      json: '{"path":"/etc/x.csv","labelColumns":["y"]}',
      want: 'is not in /data',
    },
    {
      name: 'a path that escapes with ..',
      json: '{"path":"/data/../etc/x.csv","labelColumns":["y"]}',
      want: 'is not in /data',
    },
    {
      name: 'a path that only shares a prefix with the data directory',
      json: '{"path":"/database/x.csv","labelColumns":["y"]}',
      want: 'is not in /data',
    },
  ])('rejects $name', ({ json, want }) => {
    const error = catchError(() => readDatasetConfiguration(json, '/data'))
    expect(error.reason).toBe('DatasetUnreadable')
    expect(error.message).toContain(want)
  })
})

describe('toSamples', () => {
  it('converts class labels to integers', () => {
    expect(toSamples(table(), manifest())).toEqual({
      x: Float32Array.of(1, 2, 3, 4),
      y: Int32Array.of(0, 2),
      count: 2,
    })
  })

  it('leaves regression labels unchanged', () => {
    const labels = Float32Array.of(-0.5, 7)
    const samples = toSamples(
      table({ labels }),
      manifest({ loss: { type: 'MeanSquaredError' }, label: VALUES }),
    )
    expect(samples.y).toEqual(labels)
  })

  it('drops a pandas index column that the model does not expect', () => {
    const numbered = table({
      featureColumns: ['', 'a', 'b'],
      features: Float32Array.of(7, 1.5, 2, 8, 3.5, 4),
    })
    expect(toSamples(numbered, manifest()).x).toEqual(Float32Array.of(1.5, 2, 3.5, 4))
    const taken = manifest({ input: { name: 'x', shape: [8, 3], type: 'float32' } })
    expect(toSamples(numbered, taken).x).toEqual(numbered.features)
    const measured = table({ ...numbered, features: Float32Array.of(7.5, 1.5, 2, 8, 3.5, 4) })
    expect(catchError(() => toSamples(measured, manifest())).message).toContain('it has 3 feature columns')
  })

  it.each([
    {
      name: 'a wrong number of features',
      given: table(),
      model: manifest({ input: { name: 'x', shape: [8, 3], type: 'float32' } }),
      want: "it has 2 feature columns; the model's feature shape [batch, 3] needs 3",
    },
    {
      name: 'a wrong number of labels',
      given: table(),
      model: manifest({ label: { ...VALUES, shape: [8, 2] } }),
      want: "it has 1 label columns; the model's label shape [batch, 2] needs 2",
    },
    {
      name: 'an empty table',
      given: table({ rows: 0, features: new Float32Array(), labels: new Float32Array() }),
      model: manifest(),
      want: 'it has no rows',
    },
    {
      name: 'a class out of range',
      given: table({ labels: Float32Array.of(0, 3) }),
      model: manifest(),
      want: 'row 2, label column "y" is not an integer class from 0 to 2',
    },
    {
      name: 'a class that is not an integer',
      given: table({ labels: Float32Array.of(0.5, 1) }),
      model: manifest(),
      want: 'row 1, label column "y" is not an integer class',
    },
    {
      name: 'a probability out of range',
      given: table({ labels: Float32Array.of(0.5, 1.5) }),
      model: manifest({ loss: { type: 'BinaryCrossEntropy' }, label: VALUES }),
      want: 'row 2, label column "y" is not a number from 0 to 1',
    },
    {
      name: 'a token out of range',
      given: table({ features: Float32Array.of(0.5, 9, 0.5, 10) }),
      model: manifest({
        input: {
          name: 'x',
          shape: [8, 2],
          type: 'float32',
          integers: [{ first: 1, count: 1, minimum: 0, maximum: 9 }],
        },
      }),
      want: 'row 2, feature 2 is not an integer from 0 to 9',
    },
  ])('rejects $name', ({ given, model, want }) => {
    const error = catchError(() => toSamples(given, model))
    expect(error.reason).toBe('DatasetMismatch')
    expect(error.message).toContain(want)
  })
})

it.each([
  { label: 255, want: ['own loss takes 0 or 1'] },
  { label: -1, want: ['list them in ignore'] },
  { label: 1.01, want: [] },
])('accepts the label $label for an own yes/no loss (warnings: $want)', ({ label, want }) => {
  const model = manifest({ loss: { type: 'Model' }, label: { ...VALUES, name: BINARY_LABEL } })
  const labels = new Float32Array(20).fill(label, 10)
  const fitted = fitToModel(table({ rows: 20, features: new Float32Array(40), labels }), model)
  expect(toSamples(fitted, model).y).toEqual(labels)
  expect(fitted.notes ?? []).toEqual(want.map((text) => expect.stringContaining(text) as unknown))
})

/** Row i has x = [i, i] and y = i. */
function createSamples(count: number): Samples {
  const x = Float32Array.from({ length: count * 2 }, (_, index) => Math.floor(index / 2))
  return { x, y: Int32Array.from({ length: count }, (_, index) => index), count }
}

const kinds = [HoldoutSplit.TAIL, HoldoutSplit.RANDOM]
const splits = fc.record({
  count: fc.integer({ min: 2, max: 300 }),
  fraction: fc.double({ min: 0, max: 0.49, noNaN: true }),
  seed: fc.maxSafeNat(),
  kind: fc.constantFrom(...kinds),
})

describe('splitSamples', () => {
  it('holds out the last rows', () => {
    const split = splitSamples(
      createSamples(10),
      { fraction: 0.25, kind: HoldoutSplit.TAIL, seed: 1 },
      'rows.csv',
    )
    expect([...split.training.y]).toEqual([0, 1, 2, 3, 4, 5, 6, 7])
    expect([...split.heldOut.y]).toEqual([8, 9])
    expect([...split.heldOut.x]).toEqual([8, 8, 9, 9])
  })

  it('holds out all rows when the fraction is 1', () => {
    const split = { fraction: 1, kind: HoldoutSplit.TAIL, seed: 1 }
    const { training, heldOut } = splitSamples(createSamples(3), split, 'rows.csv')
    expect([...heldOut.y]).toEqual([0, 1, 2])
    expect(training.count).toBe(0)
  })

  it('draws a random split that depends only on the seed', () => {
    const drawSplit = (seed: number) => {
      const split = { fraction: 0.2, kind: HoldoutSplit.RANDOM, seed }
      return [...splitSamples(createSamples(100), split, 'rows.csv').heldOut.y]
    }
    expect(drawSplit(1)).toEqual(drawSplit(1))
    expect(drawSplit(1)).not.toEqual(drawSplit(2))
    expect(drawSplit(1)).not.toEqual([...Array(20).keys()].map((index) => index + 80))
  })

  it('assigns each row and its label to exactly one side of the split', async () => {
    await fc.assert(
      fc.property(splits, ({ count, ...split }) => {
        const { training, heldOut } = splitSamples(createSamples(count), split, 'rows.csv')
        const labels = [...training.y, ...heldOut.y].sort((a, b) => a - b)
        expect(labels).toEqual([...Array(count).keys()])
        for (const part of [training, heldOut]) {
          expect(part.count).toBe(part.y.length)
          expect([...part.x]).toEqual([...part.y].flatMap((label) => [label, label]))
        }
        expect(training.count).toBeGreaterThan(0)
        expect(heldOut.count).toBe(split.fraction > 0 ? Math.max(1, Math.floor(count * split.fraction)) : 0)
      }),
    )
  })

  describe('with windows', () => {
    /** Each sample spans four rows. A new sample starts at every row. */
    const spans = Float64Array.from({ length: 20 }, (_, at) => Math.floor(at / 2) + (at % 2) * 3)
    const tail = { fraction: 0.2, kind: HoldoutSplit.TAIL, seed: 1, spans }

    it('holds out the newest windows and drops windows that straddle the split time', () => {
      const { training, heldOut, border } = splitSamples(createSamples(10), tail, 'rows.csv')
      expect([...training.y]).toEqual([0, 1, 2, 3, 4])
      expect([...heldOut.y]).toEqual([8, 9])
      expect(border).toBe(8)
    })

    it('never moves the split time backward', () => {
      const { training, heldOut } = splitSamples(createSamples(10), { ...tail, border: 9 }, 'rows.csv')
      expect([training.count, [...heldOut.y]]).toEqual([6, [9]])
    })

    it('rejects a random split because windows share rows', () => {
      const split = { ...tail, kind: HoldoutSplit.RANDOM }
      expect(catchError(() => splitSamples(createSamples(10), split, 'rows.csv')).message).toContain(
        'to Tail',
      )
    })

    it('rejects a split that leaves no training window', () => {
      const split = { ...tail, fraction: 0.7 }
      const { message } = catchError(() => splitSamples(createSamples(10), split, 'rows.csv'))
      expect(message).toContain('the newest 7 of its 10 samples are held out, and all others overlap them')
    })
  })

  it('rejects a split that leaves no training row', () => {
    const split = { fraction: 0.2, kind: HoldoutSplit.TAIL, seed: 1 }
    const error = catchError(() => splitSamples(createSamples(1), split, '/data/rows.csv'))
    expect(error).toMatchObject({ reason: 'DatasetMismatch' })
    expect(error.message).toContain('holding out 1 of its 1 rows')
  })
})
