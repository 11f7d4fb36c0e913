import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'

import { sum } from '#util/sum.ts'
import { compile, getCase, ROWS, toRequest, toSamples } from '#training/compiler/labels/testing/cases.ts'
import { LocalTrainer } from '#training/index.ts'

import { evaluateWithStatistics } from './evaluate.ts'
import type { EvaluationSettings } from './settings.ts'
import { toDense } from './statistics/statistic.ts'
import { summarizeEvaluations } from './summarize.ts'
import { ALL_METRICS, createRows, createTarget, evaluateNode } from './testing/nodes.ts'
import { validateStatistics } from './validate.ts'
import { blurWeights } from './weights.ts'

describe('blurWeights', () => {
  it.each([
    { weights: [5, 1, 5, 1, 1, 5, 1, 5], minimum: 3, want: [5, 1, 5, 1, 1, 5, 1, 5] },
    { weights: [1, 2, 3, 4, 5], minimum: 2, want: [2, 2, 2, 4.5, 4.5] },
    { weights: [1, 1, 1, 1, 9], minimum: 2, want: [5, 1, 1, 1, 5] },
    { weights: [1, 3], minimum: 20, want: [2, 2] },
    { weights: [1, 3], minimum: 0, want: [1, 3] },
  ])('turns $weights into $want for a minimum of $minimum', ({ weights, minimum, want }) => {
    expect([...blurWeights(Float32Array.from(weights), minimum)]).toEqual(want)
  })

  it('keeps the total, and gives each weight to the minimum number of rows or more', async () => {
    const weight = fc.oneof(fc.constantFrom(1, 5), fc.float({ min: 2 ** -90, max: 2 ** 39, noNaN: true }))
    const property = fc.property(
      fc.array(weight, { minLength: 1, maxLength: 60, size: 'max' }),
      fc.integer({ min: 2, max: 20 }),
      (weights, minimum) => {
        const blurred = blurWeights(Float32Array.from(weights), minimum)
        expect(sum(blurred) / sum(weights)).toBeCloseTo(1, 6)
        const sizes = [...Map.groupBy(blurred, (each) => each).values()].map(({ length }) => length)
        expect(Math.min(...sizes)).toBeGreaterThanOrEqual(Math.min(minimum, weights.length))
      },
    )
    await fc.assert(property)
  })
})

describe('a node with sample weights', () => {
  const each = getCase('focal loss')
  const loading = compile(each.model, each.settings)

  async function evaluate(weights: number[] | undefined, settings: EvaluationSettings | undefined) {
    const compiled = await loading
    const trainer = await LocalTrainer.load(compiled)
    const request = toRequest(
      compiled,
      toSamples({ ...each, ...(weights && { weights }) }, compiled.manifest),
    )
    return await evaluateWithStatistics(trainer, request, settings).finally(() => trainer.close())
  }

  it('sends the same means and statistics if two rows of a group swap their weights', async () => {
    const settings = { ...ALL_METRICS, minimumSamples: 3 }
    const sent = await evaluate([1, 2, 3, 10, 20, 1e9], settings)
    expect(await evaluate([3, 2, 1, 1e9, 20, 10], settings)).toEqual(sent)
    expect(await evaluate([10, 2, 3, 1, 20, 1e9], settings)).not.toEqual(sent)
    expect(sent.samples).toBe(ROWS)
  })

  it.each([
    { weights: [24, 1, 1, 1, 1, 1], note: /^all metrics and class counts: may be far off, because 1 of 1 / },
    { weights: [24, 24, 23, 1, 1, 1], note: /^all metrics and class counts: use the sample weights/ },
  ])('says whether averaging distorts the weights $weights', async ({ weights, note }) => {
    const settings = { minimumSamples: 3 }
    const sent = { participant: 'a', ...(await evaluate(weights, settings)) }
    expect(sent.statistics && validateStatistics(sent.statistics)).toBeUndefined()
    expect(summarizeEvaluations([sent], settings).details.notes).toContainEqual(expect.stringMatching(note))
  })

  it('counts rows, not weights, toward the minimum', async () => {
    const send = async (weight: number, minimumSamples: number) =>
      (await evaluate(Array<number>(ROWS).fill(weight), { minimumSamples })).statistics?.withheld
    expect([await send(1000, ROWS + 1), await send(0.001, ROWS)]).toEqual(['TooFewSamples', ''])
  })

  it('reports unweighted metrics without settings, as under privacy', async () => {
    expect(await evaluate([1, 2, 3, 10, 20, 1e9], undefined)).toEqual(await evaluate(undefined, undefined))
  })

  it('sends no mean of an output whose few heavy labels would dominate it', () => {
    const target = createTarget('Numbers', 2, { ignores: true })
    const labels = [1, 7, 2, null, 3, null, 4, 8, 5, 9, 6, 9]
    const data = { target, rows: 6, labels, predictions: labels.map(() => 0), weights: [99, 99, 99, 1, 1, 1] }
    const { values } = evaluateNode('a', data, { minimumSamples: 3 }).statistics
    expect(values['weighted.outputs']?.values.slice(4)).toEqual([0, 0, 0, 0])
    expect(values['weighted.outputs']?.values[0]).toBe(300)
  })
})

describe('nodes with sample weights', () => {
  const rows = createRows(createTarget('Classes', 2), [1, 1, 0, 0], [1, -1, -1, -1])
  const settings = { minimumSamples: 2 }
  const node = (name: string, loss: number, weights?: number[]) => ({
    ...evaluateNode(name, { ...rows, ...(weights && { weights }) }, settings),
    metrics: { loss },
  })

  it('pool their means by total weight, with weight 1 for a node without weights', () => {
    const nodes = [node('a', 1, [3, 3, 3, 3]), node('b', 5)]
    expect(summarizeEvaluations(nodes, settings).metrics['loss']).toBe(2)
    // A node without statistics has the others' mean weight, which is 2.
    const small = { participant: 'c', samples: 8, metrics: { loss: 4 } }
    expect(summarizeEvaluations([...nodes, small], settings).metrics['loss']).toBe(3)
  })

  it('show class counts in units of the mean weight, and a note', () => {
    const { details } = summarizeEvaluations([node('a', 1, [0.002, 0.001, 0.0005, 0.0005])], settings)
    expect(details).toMatchObject({
      samples: 4,
      confusion: [1, 0, 1, 2],
      classes: [{ support: 1 }, { support: 3 }],
    })
    expect(details.notes).toEqual([expect.stringContaining('use the sample weights')])
  })

  it.each([
    [{ meanWeight: toDense([0]) }, 'meanWeight'],
    [{ meanWeight: toDense([]) }, 'meanWeight'],
    [{ 'weighted.confusion': toDense([1, -1, 1, 1]) }, 'confusion'],
  ])('are rejected with %j', (changes, problem) => {
    const { statistics } = node('a', 1, [1, 2, 3, 4])
    expect(validateStatistics({ ...statistics, values: { ...statistics.values, ...changes } })).toContain(
      problem,
    )
  })
})
