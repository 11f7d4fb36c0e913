// The nodes' and the hub's parts together, without a wire between them.
import { describe, expect, it } from 'vitest'
import { loadBoostingKernels } from '#kernels/native-kernels.ts'
import { Random } from '#training/random.ts'
import { type SampleSource, selectSource, toSource } from '#training/runtime/sample-source.ts'
import { sequentialIndices } from '#training/runtime/samples.ts'
import { BinnedRows } from './binned-rows.ts'
import { chooseEdges, getBins, getEdges, GRID_CELLS } from './bins.ts'
import { countSteps, decodeForest, encodeForest, type Forest, getLeaves, getSplits } from './forest.ts'
import { growForest } from './grow.ts'
import { HistogramOverflow, Histograms } from './histograms.ts'
import { getLayout } from './layout.ts'
import { plantForest } from './plant.ts'
import { TreeSettings } from './settings.ts'
import type { TreeShape } from './shape.ts'

const kernels = loadBoostingKernels()
const ROWS = 900
const SHAPE: TreeShape = {
  ...TreeSettings.parse({}),
  loss: 'Squared',
  outputs: 1,
  features: [{}, {}, { categories: 4 }],
}
const SEEDLING = plantForest(SHAPE, { features: [{ mean: 50, deviation: 30 }, undefined, undefined] })

/** The label depends on a threshold, on whether the second value is missing, and on one category. */
function createRows(): SampleSource {
  const random = new Random(1)
  const rows = Array.from({ length: ROWS }, () => [
    4 * random.below(25),
    random.below(5) === 0 ? NaN : random.below(1000) / 500,
    random.below(4),
  ])
  const y = Float32Array.from(
    rows,
    ([a = 0, b, c]) => Number(a > 40) + 2 * Number(Number.isNaN(b)) - Number(c === 2),
  )
  return toSource({ x: Float32Array.from(rows.flat()), y, count: ROWS })
}

const ALL = createRows()
const pick = (test: (row: number) => boolean) => selectSource(ALL, sequentialIndices(ROWS).filter(test))
const openNode = (source: SampleSource, shape = SHAPE) =>
  new Histograms(new BinnedRows(shape, source, kernels))

async function grow(
  rounds: number,
  getNodes: (round: number) => Histograms[],
  shape = SHAPE,
  start = SEEDLING,
) {
  let forest = start
  for (let round = 1; round <= rounds; round++) {
    const total = new Int32Array(getLayout(shape, forest).length)
    for (const node of getNodes(round))
      (await node.count(forest, round)).forEach((word, at) => (total[at] = total[at]! + word))
    forest = decodeForest(shape, encodeForest(growForest(shape, forest, total)))
  }
  return forest
}

async function readRows(forest: Forest, source = ALL, shape = SHAPE) {
  let found = { cells: new Uint16Array(), scores: new Float32Array() } as {
    cells: Uint16Array
    scores: Float32Array
  }
  await new BinnedRows(shape, source, kernels).visit(forest, (block) => (found = block))
  return found
}

it('learns thresholds, missing values and categories, with one finished tree per round', async () => {
  const forest = await grow(40, () => [openNode(ALL)])
  const { scores } = await readRows(forest)
  expect(countSteps(SHAPE, forest)).toBe(40)
  expect(Math.max(...scores.map((score, row) => Math.abs(score - ALL.labels![row]!)))).toBeLessThan(0.35)
})

it('grows the same trees from fixed gradients, however the rows are divided among nodes', async () => {
  // The labels are whole numbers, and leaves this small change no score by a rounding step.
  const shape = { ...SHAPE, learningRate: 1e-30 }
  const divide = (nodes: number, getNode: (row: number) => number) => {
    const all = Array.from({ length: nodes }, (_, node) =>
      openNode(
        pick((row) => getNode(row) === node),
        shape,
      ),
    )
    return grow(6, () => all, shape)
  }
  const pooled = await divide(1, () => 0)
  expect(getSplits(shape, pooled, 5).filter((word) => word !== 0xffff).length).toBeGreaterThan(35)
  expect(await divide(7, (row) => row % 7)).toEqual(pooled)
  expect(await divide(2, (row) => Number(ALL.labels![row]! > 0))).toEqual(pooled)
})

it('sends the same histograms after missed rounds, a restart, or trees that replace those it knew', async () => {
  const steady = openNode(ALL)
  const absent = openNode(ALL)
  const misled = openNode(ALL)
  await grow(3, () => [absent])
  await grow(5, () => [misled, openNode(pick((row) => row < 99))])
  const forest = await grow(8, () => [steady])
  const expected = await openNode(ALL).count(forest, 9)
  for (const node of [steady, absent, misled]) expect(await node.count(forest, 9)).toEqual(expected)
})

it('gives a leaf a value only from enough rows, also if its nodes miss the round that finishes it', async () => {
  const few = pick((row) => row < 70)
  const forest = await grow(7, (round) => [openNode(round < 7 ? ALL : few)])
  const { cells } = await readRows(forest, few)
  const leaves = new Uint8Array(few.count)
  kernels.findLeaves(leaves, cells, getSplits(SHAPE, forest, 6), SHAPE.depth)
  const sizes = [...getLeaves(SHAPE, forest, 6)].map((value, leaf) => ({
    value,
    rows: leaves.filter((each) => each === leaf).length,
  }))
  expect(sizes.some(({ value }) => value !== 0)).toBe(true)
  expect(sizes.some(({ rows }) => rows > 0 && rows < SHAPE.minLeafRows)).toBe(true)
  expect(sizes.filter(({ value, rows }) => value !== 0 && rows < SHAPE.minLeafRows)).toEqual([])
})

it('treats a missing value exactly like its declared substitute', async () => {
  const shape = { ...SHAPE, features: [{}, { substitute: 1 }, { categories: 4 }] }
  const forest = await grow(10, () => [openNode(ALL, shape)], shape)
  const pair = toSource({ x: Float32Array.of(60, NaN, 1, 60, 1, 1), y: new Float32Array(2), count: 2 })
  const [ofMissing, ofSubstitute] = (await readRows(forest, pair, shape)).scores
  expect(ofMissing).toBe(ofSubstitute)
})

it('weighs samples within a node, whatever the unit of the weights', async () => {
  const weigh = (unit: number) => ({
    ...ALL,
    weights: Float32Array.from(ALL.labels!, (y) => unit * (y > 0 ? 4 : 1)),
  })
  const count = (source: SampleSource) => openNode(source).count(SEEDLING, 1)
  expect(await count(weigh(2 ** 40))).toEqual(await count(weigh(2 ** -40)))
  expect(await count(weigh(1))).not.toEqual(await count(ALL))
})

it('does not count weightless rows, which would let one heavy row decide a leaf', async () => {
  const weights = new Float32Array(ROWS).map((_, row) => (row < 5 ? 1 : 1e-6))
  expect(new Set((await grow(3, () => [openNode({ ...ALL, weights })])).leaves)).toEqual(new Set([0]))
})

it('bounds the leaves of classes, whatever the rate and the penalty', async () => {
  const shape: TreeShape = { ...SHAPE, loss: 'Logistic', learningRate: 1, l2: 0.001 }
  const labels = Float32Array.from(ALL.labels!, (label, row) => Number(label > 1 !== (row % 50 === 0)))
  const { leaves } = await grow(12, () => [openNode({ ...ALL, labels }, shape)], shape)
  expect(Math.max(...leaves.map(Math.abs))).toBe(2)
})

it.each([
  ['one extreme cell has inflated its deviation', { mean: 2124, deviation: 33_000 }, 1000],
  ['the survey has no value of it', { mean: 0, deviation: 0 }, 5e6],
])('splits on a column although %s', async (_name, spread, lowest) => {
  const shape = { ...SHAPE, features: [{}] }
  const y = new Float32Array(ROWS).map((_, row) => Number(row > 400))
  const source = toSource({ x: y.map((_, row) => lowest * (1 + row / 30_000)), y, count: ROWS })
  const forest = await grow(
    20,
    () => [openNode(source, shape)],
    shape,
    plantForest(shape, { features: [spread] }),
  )
  const { scores } = await readRows(forest, source, shape)
  expect(scores.filter((score, row) => Math.round(score) !== y[row]).length).toBeLessThan(ROWS / 20)
})

it('fails instead of sending sums that overflow', async () => {
  const huge = { ...ALL, labels: Float32Array.from(ALL.labels!, () => 1e5) }
  await expect(openNode(huge).count(SEEDLING, 1)).rejects.toThrow(HistogramOverflow)
})

describe('the bins', () => {
  it('have edges only from the grid, which depends on no row', async () => {
    const grid = getEdges(getBins(SHAPE, SEEDLING), 0)
    const edges = getEdges(await grow(1, () => [openNode(ALL)]), 0)
    expect(grid.length).toBe(GRID_CELLS - 1)
    expect(edges.length).toBeGreaterThan(20)
    expect(new Set(edges).isSubsetOf(new Set(grid))).toBe(true)
  })

  it.each([
    ['equal parts', [30, 30, 30, 30, 30, 30, 30, 30], [1, 3, 5]],
    ['the middle of a gap', [50, 0, 0, 0, 0, 50], [2]],
    ['a frequent value apart', [10, 10, 900, 10, 10, 10, 10], [1, 2, 4]],
    ['no bin below the floor', [19, 500, 19], []],
    ['nothing for an empty column', [0, 0], []],
  ])('give %s', (_name, counts, edges) => {
    expect(chooseEdges(counts, { ...SHAPE, bins: 4 })).toEqual(edges)
  })
})

it.each([
  ['more bins than were approved', { bins: 8 }, 'bins do not fit'],
  ['another depth', { depth: 5 }, 'sizes do not fit'],
  ['other features', { features: [{}] }, 'scales do not fit'],
])('rejects trees with %s', async (_name, change, message) => {
  const bytes = encodeForest(await grow(1, () => [openNode(ALL)]))
  expect(() => decodeForest({ ...SHAPE, ...change }, bytes)).toThrow(message)
})

it('rejects another format, and a file that ends early', () => {
  const bytes = encodeForest(SEEDLING)
  expect(Buffer.from(bytes).toString('ascii', 0, 4)).toBe('TRF1')
  expect(() => decodeForest(SHAPE, bytes.with(3, 0x32))).toThrow('upgrade')
  expect(() => decodeForest(SHAPE, bytes.subarray(0, -8))).toThrow(RangeError)
})
