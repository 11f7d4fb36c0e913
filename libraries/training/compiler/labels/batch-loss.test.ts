import { describe, expect, it } from 'vitest'

import { floatTensor, int, int64Tensor, ints, type Node } from '../../graph/graph.ts'
import { LocalTrainer } from '../../runtime/local-trainer.ts'
import { filled, modelBytes, node, someNumbers, x } from '../../testdata/models.ts'
import {
  compile,
  compileInMicroBatches,
  evaluate,
  maxError,
  type Settings,
  toRequest,
  toSamples,
  trainAndPublish,
} from './testing/cases.ts'

const ROWS = 5
const START = [0.3, -0.2]
const TIMES = [9, 2, 7, 4, 5]
const EVENTS = [1, 1, 0, 1, 1]
const DATA = { x: someNumbers(2 * ROWS), y: TIMES.flatMap((time, row) => [time, EVENTS[row] ?? 0]) }
const flat = { keepdims: int(0) }

/**
 * The nodes compute `term`. They can read `risk`, its exponential `hazard`, and the matrix `later`.
 * They may also compute `events`, in their own order.
 */
function survivalModel(nodes: Node[]): Uint8Array {
  const event = nodes.some(({ outputs }) => outputs.includes('events')) ? 'events' : 'event'
  return modelBytes({
    inputs: [x('batch', 2), { ...x('batch'), name: 'time' }, { ...x('batch'), name: 'event' }],
    initializers: {
      w: floatTensor(START, [2]),
      zero: int64Tensor([0]),
      one: int64Tensor([1]),
      first: int64Tensor([0], []),
      step: int64Tensor([1], []),
      low: filled(-1e9),
    },
    nodes: [
      node('MatMul', ['x', 'w'], 'risk'),
      node('Exp', ['risk'], 'hazard'),
      node('Unsqueeze', ['time', 'one'], 'own'),
      node('GreaterOrEqual', ['time', 'own'], 'later'),
      node('Cast', ['later'], 'atRisk', { to: int(1) }),
      ...nodes,
      node('Mul', ['term', event], 'loss'),
    ],
    outputs: ['risk', 'loss'],
  })
}

const fromTotal = [node('Log', ['total'], 'log'), node('Sub', ['log', 'risk'], 'term')]
const COX = {
  'a sum': [
    node('Mul', ['atRisk', 'hazard'], 'm'),
    node('ReduceSum', ['m', 'one'], 'total', flat),
    ...fromTotal,
  ],
  'a matrix product': [node('MatMul', ['atRisk', 'hazard'], 'total'), ...fromTotal],
  logsumexp: [
    node('Where', ['later', 'risk', 'low'], 'm'),
    node('ReduceLogSumExp', ['m'], 'log', { axes: ints([1]), ...flat }),
    node('Sub', ['log', 'risk'], 'term'),
  ],
}
const OTHERS = {
  'cross-entropy against the diagonal': [
    node('Unsqueeze', ['risk', 'one'], 'column'),
    node('Mul', ['column', 'hazard'], 'similarity'),
    node('Shape', ['risk'], 'shape'),
    node('Squeeze', ['shape'], 'rows'),
    node('Range', ['first', 'rows', 'step'], 'diagonal'),
    node('SoftmaxCrossEntropyLoss', ['similarity', 'diagonal'], 'entropy', {
      reduction: { kind: 'string', value: 'none' },
    }),
    node('Mul', ['entropy', 'time'], 'term'),
  ],
  'a mean over both axes': [
    node('Mul', ['atRisk', 'hazard'], 'm'),
    node('ReduceMean', ['m'], 'total', flat),
    ...fromTotal,
  ],
  'a Softmax over the batch': [
    node('Softmax', ['risk'], 'share', { axis: int(0) }),
    node('Mul', ['share', 'time'], 'term'),
  ],
  'a count of integers': [
    node('Cast', ['later'], 'flags', { to: int(7) }),
    node('ReduceSum', ['flags', 'one'], 'count', flat),
    node('Cast', ['count'], 'number', { to: int(1) }),
    node('Div', ['hazard', 'number'], 'term'),
  ],
}

async function train(nodes: Node[], settings: Settings) {
  const compiled = await compile(survivalModel(nodes), { loss: { type: 'Model' }, ...settings })
  const samples = toSamples(DATA, compiled.manifest, ROWS)
  const trainer = await LocalTrainer.load(compiled)
  const { parameters } = await trainer
    .trainEpochs({ ...toRequest(compiled, samples), epochs: 1, learningRate: 1 })
    .finally(() => trainer.close())
  const { loss = NaN } = (await evaluate(compiled, samples)).metrics
  return { result: [loss, ...parameters], warnings: compiled.warnings.join('\n') }
}

/** Breslow's partial likelihood at the starting weights, and the weights after one step. */
function computeCox(): number[] {
  const rows = TIMES.map((time, row) => {
    const values = DATA.x.slice(2 * row, 2 * row + 2)
    return { time, values, risk: values.reduce((sum, value, at) => sum + value * START[at]!, 0) }
  })
  const result = [0, ...START]
  for (const { time, values, risk } of rows.filter((_, row) => EVENTS[row])) {
    const sum = (get: (values: number[]) => number): number =>
      rows.reduce(
        (total, other) => total + (other.time >= time ? Math.exp(other.risk) * get(other.values) : 0),
        0,
      )
    result[0]! += (Math.log(sum(() => 1)) - risk) / ROWS
    for (const at of [0, 1]) result[at + 1]! += (values[at]! - sum((each) => each[at]!) / sum(() => 1)) / ROWS
  }
  return result
}

describe('a loss that compares the rows of a batch', () => {
  it.each(Object.entries(COX))('keeps padding out of a risk set that is %s', async (_, nodes) => {
    const { result, warnings } = await train(nodes, { batchSize: 16 })
    expect(maxError(result, computeCox())).toBeLessThan(1e-5)
    expect(warnings).toMatch(/depends on the other rows.* only 16 of a node's rows/)
    expect(warnings).not.toContain('distort')
  })

  it.each(Object.entries(OTHERS))('gives the results of a full batch with %s', async (_, nodes) => {
    const full = await train(nodes, { batchSize: ROWS })
    const padded = await train(nodes, { batchSize: 16 })
    expect(maxError(padded.result, full.result)).toBeLessThan(1e-5)
  })

  it('does not split a batch across threads', async () => {
    const { result } = await train(COX['a sum'], { batchSize: 6, threads: 2, update: 'Host' })
    expect(maxError(result, computeCox())).toBeLessThan(1e-5)
  })

  it('stays finite in micro-batches that hold only padding', async () => {
    const file = survivalModel(COX['a sum'])
    const settings = { loss: { type: 'Model' }, batchSize: 16 } as const
    const compiled = await compileInMicroBatches(file, settings, 4)
    const { losses } = await trainAndPublish(file, compiled, toSamples(DATA, compiled.manifest, ROWS))
    expect(losses.map(Number.isFinite)).toEqual([true, true, true])
  })

  const reversed = [node('CumSum', ['hazard', 'first'], 'total', { reverse: int(1) }), ...fromTotal]
  const sorted = (largest: number): Node[] => [
    node('Shape', ['time'], 'rows'),
    { ...node('TopK', ['time', 'rows'], '', { largest: int(largest) }), outputs: ['times', 'order'] },
    node('Gather', ['risk', 'order'], 'sorted'),
    node('Gather', ['event', 'order'], 'events'),
    node('Exp', ['sorted'], 'hazards'),
    node('CumSum', ['hazards', 'first'], 'total', { reverse: int(1 - largest) }),
    node('Log', ['total'], 'log'),
    node('Sub', ['log', 'sorted'], 'term'),
  ]
  it.each<[string, Node[], Settings, string]>([
    ['a descending sort', sorted(1), {}, 'enter the loss and distort it'],
    ['an ascending sort', sorted(0), {}, 'enter the loss and distort it'],
    ['a sorted risk score that it does not score', sorted(1), {}, 'only the loss is reported'],
    ['padding that it cannot mask', reversed, {}, 'enter the loss and distort it'],
    ['batches of one row', COX['a sum'], { batchSize: 1 }, "only 1 of a node's rows"],
    ['DP-SGD', COX['a sum'], { privacy: { clippingNorm: 1, noiseMultiplier: 1 } }, 'for each row alone'],
  ])('warns about %s', async (...[, nodes, settings, expected]) => {
    const { warnings } = await compile(survivalModel(nodes), { loss: { type: 'Model' }, ...settings })
    expect(warnings.join()).toContain(expected)
  })
})
