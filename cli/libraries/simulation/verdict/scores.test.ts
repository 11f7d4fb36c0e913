import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { minimalRound } from '#crds/testing/manifests.ts'
import type { Target } from '#federation/metrics/metric.ts'
import type { NodeEvaluation } from '#federation/metrics/summarize.ts'
import { ALL_METRICS, createRows, createTarget, evaluateNode } from '#federation/metrics/testing/nodes.ts'
import { Random } from '#training/random.ts'
import type { AloneResult } from './alone-trainer.ts'
import { divideIntoBlocks } from './blocks.ts'
import { chooseNodes } from './choose-nodes.ts'
import { compareScores } from './scores.ts'

type Labels = (number | number[])[]
interface Case extends Pick<Target, 'kind' | 'size'> {
  readonly name: string
  readonly training: Labels
  readonly weights?: number[]
  readonly scored: Labels
  readonly scores: Record<string, number>
}
const SKLEARN = JSON.parse(readFileSync(new URL('testdata/sklearn.json', import.meta.url), 'utf8')) as Case[]

function toResult(
  samples: number,
  training: NodeEvaluation,
  federated: NodeEvaluation[],
  alone = federated,
): AloneResult {
  const blocks = { start: [], alone, federated, unweighted: federated }
  const plain = {
    arePeriods: false,
    ratesAnomalies: false,
    metrics: {},
    warnings: [],
    trained: 0,
    own: undefined,
    explained: undefined,
  }
  return { kind: 'trained', scoredOn: 'TestSet', samples, training, blocks, ...plain }
}

function compare(metric: string, ...results: AloneResult[]) {
  const spec = FederatedRoundSpec.parse(minimalRound({ evaluation: { metrics: [metric] } }).spec)
  return compareScores(new Map(results.map((result, at) => [`node-${at}`, result])), spec, ALL_METRICS)
}

it.each(SKLEARN)(
  "has the baseline of scikit-learn's dummy estimators with $name",
  ({ kind, size, ...data }) => {
    const evaluate = (labels: Labels, indices?: number[], weights?: number[]) => {
      const predictions = Array<number>(labels.length * size).fill(0)
      const rows = {
        target: createTarget(kind, size),
        rows: labels.length,
        labels: labels.flat(),
        predictions,
      }
      return evaluateNode('', { ...rows, ...(weights && { weights }) }, ALL_METRICS, indices)
    }
    const [first = 0, ...others] = data.training.keys()
    const nodes = [[first], others].map((rows) =>
      toResult(data.scored.length, evaluate(data.training, rows, data.weights), [evaluate(data.scored)]),
    )
    for (const [metric, score] of Object.entries(data.scores))
      expect(compare(metric, ...nodes)?.overall.baseline, metric).toBeCloseTo(score, 9)
  },
)

const ROWS = 400

/** A model finds a positive with its share of `recalls`, and is wrong about one negative in 100. */
function compareAtRandom(metric: string, positives: number, recalls: number[], random: Random) {
  const labels = Array.from({ length: ROWS }, (_, row) => Number(row < positives))
  const groups = Float64Array.from(labels, () => random.below(8))
  const { blocks } = divideIntoBlocks(ROWS, { groups })
  const [federated = [], alone] = recalls.map((recall) => {
    const logits = labels.map((label) => (random.below(100) < (label ? 100 * recall : 1) ? 1 : -1))
    const rows = createRows(createTarget('Classes', 2), labels, logits)
    return blocks.map((block) => evaluateNode('', rows, { metrics: [metric], minimumSamples: 1 }, [...block]))
  })
  const training = { participant: '', samples: 0, metrics: {} }
  return compare(metric, toResult(ROWS, training, federated, alone))?.overall.overAlone
}

it.each(['balancedAccuracy', 'macroF1', 'auc'])('keeps the coverage of %s with a rare class', (metric) => {
  const random = new Random(1)
  const isClear = (positives: number, ...recalls: number[]): boolean => {
    const { value = NaN, margin = NaN } = compareAtRandom(metric, positives, recalls, random) ?? {}
    expect(margin).toBeGreaterThan(0)
    return Math.abs(value) > margin
  }
  // A true rate of 5 % stays within this limit for 19 of 20 seeds.
  expect(Array.from({ length: 40 }, () => isClear(10, 0.5, 0.5)).filter(Boolean).length).toBeLessThanOrEqual(
    4,
  )
  // Agreement on ten positives leaves room for a difference of ten points.
  expect(compareAtRandom(metric, 10, [1, 1], random)?.margin).toBeGreaterThan(0.1)
  expect(isClear(40, 0.9, 0.2)).toBe(true)
  expect(compareAtRandom(metric, 2, [1, 0], random)).toEqual({ value: expect.any(Number) as number })
})

it("gives the campaign's worst node a row, but leaves it out of the overall scores", () => {
  const spec = FederatedRoundSpec.parse(minimalRound().spec)
  const names = Array.from({ length: 12 }, (_, at) => `n${at + 10}`)
  const choose = (node: string) => {
    const side = { node, value: 0 }
    const evaluation = {
      round: 1,
      evaluations: 12,
      nodes: 12,
      samples: 120,
      metrics: { accuracy: 1 },
      spread: [{ metric: 'accuracy', worst: side, median: side, best: side }],
    }
    return chooseNodes({ spec, status: { evaluation } }, names)
  }
  expect(choose('n10').worst).toBeUndefined()
  expect(choose('n12')).toEqual({ names: [...choose('n10').names.slice(0, 7), 'n12'], worst: 'n12' })
  const evaluate = (...predictions: number[]) =>
    evaluateNode('', { target: createTarget('Classes', 2), rows: 1, labels: [1], predictions }, ALL_METRICS)
  const right = evaluate(0, 1)
  const wrong = evaluate(1, 0)
  const alone = new Map([
    ['usual', toResult(1, right, [right])],
    ['odd', toResult(1, right, [right], [wrong])],
  ])
  expect(compareScores(alone, spec, ALL_METRICS, 'odd')).toMatchObject({
    overall: { alone: 1 },
    nodes: [{ name: 'usual' }, { name: 'odd', alone: 0, isWorst: true }],
  })
})
