// Compares each strategy with a reference implementation based on the strategy's paper. The hub and a pod restart in
// every round.
import { afterEach, describe, expect, it } from 'vitest'

import type { StrategyConfigurationInput } from '#federation/aggregation/configuration.ts'
import type { TransferConfigurationInput } from '#federation/codecs/configuration.ts'
import { type Constants, LocalTrainer, type Objective } from '#training/index.ts'

import { CodecChannel } from './testing/codec-channel.ts'
import { LOCAL, LocalCampaign, NODES, localRequest } from './testing/local-campaign.ts'

const ROUNDS = 3

interface NodeResult {
  readonly node: string
  readonly samples: number
  readonly steps: number
  readonly initialLoss: number
  readonly change: Float64Array
}

/** An element-wise reference implementation of a strategy. It may keep state between rounds. */
interface ReferenceStrategy {
  constants?(node: string, parameters: Float32Array): Constants
  merge(parameters: Float32Array, results: readonly NodeResult[], round: number): Float64Array
}

type Vector = Float64Array

const zip = (a: ArrayLike<number>, b: ArrayLike<number>, f: (x: number, y: number) => number): Vector =>
  Float64Array.from(a, (value, index) => f(value, b[index] ?? 0))
const plus = (a: ArrayLike<number>, b: ArrayLike<number>): Vector => zip(a, b, (x, y) => x + y)
const times = (factor: number, a: Vector): Vector => a.map((value) => factor * value)
const sum = (vectors: readonly Vector[]): Vector => vectors.reduce(plus)
const mean = (results: readonly NodeResult[]): Vector =>
  times(1 / results.length, sum(results.map(({ change }) => change)))
const weighted = (results: readonly NodeResult[]): Vector => {
  const total = results.reduce((all, { samples }) => all + samples, 0)
  return sum(results.map(({ change, samples }) => times(samples / total, change)))
}

function fedAdam(): ReferenceStrategy {
  const { beta1, beta2, tau } = { beta1: 0.9, beta2: 0.99, tau: 0.001 }
  let m: Vector = new Float64Array(0)
  let v: Vector = new Float64Array(0)
  return {
    merge: (parameters, results, round) => {
      const change = weighted(results)
      const rate = (0.05 * Math.sqrt(1 - beta2 ** (round + 1))) / (1 - beta1 ** (round + 1))
      if (m.length === 0) [m, v] = [times(0, change), times(0, change)]
      m = zip(m, change, (old, now) => beta1 * old + (1 - beta1) * now)
      v = zip(v, change, (old, now) => beta2 * old + (1 - beta2) * now * now)
      return plus(
        parameters,
        zip(m, v, (first, second) => (rate * first) / (Math.sqrt(second) + tau)),
      )
    },
  }
}

function scaffold(): ReferenceStrategy {
  const controls = new Map<string, Vector>()
  let server: Vector | undefined
  const of = (node: string, like: ArrayLike<number>): Vector =>
    controls.get(node) ?? new Float64Array(like.length)
  return {
    constants: (node, parameters) => ({
      serverControl: Float32Array.from(server ?? new Float64Array(parameters.length)),
      clientControl: Float32Array.from(of(node, parameters)),
    }),
    merge: (parameters, results) => {
      const old = server ?? new Float64Array(parameters.length)
      let moved: Vector = new Float64Array(parameters.length)
      for (const { node, change, steps } of results) {
        const before = of(node, parameters)
        const drift = times(-1 / (steps * LOCAL.learningRate), change)
        const after = plus(
          zip(before, old, (own, all) => own - all),
          drift,
        )
        moved = plus(
          moved,
          zip(after, before, (x, y) => x - y),
        )
        controls.set(node, after)
      }
      server = plus(old, times(1 / NODES.length, moved))
      return plus(parameters, mean(results))
    },
  }
}

function fedDyn(alpha: number): ReferenceStrategy {
  const gradients = new Map<string, Vector>()
  let h: Vector | undefined
  return {
    constants: (node, parameters) => ({
      reference: parameters,
      dynamicGradient: Float32Array.from(gradients.get(node) ?? new Float64Array(parameters.length)),
    }),
    merge: (parameters, results) => {
      for (const { node, change } of results) {
        const before = gradients.get(node) ?? new Float64Array(parameters.length)
        gradients.set(node, plus(before, times(-alpha, change)))
      }
      h = plus(h ?? new Float64Array(parameters.length), times(-alpha, mean(results)))
      return plus(parameters, plus(mean(results), times(-1 / alpha, h)))
    },
  }
}

function qFedAvg(q: number): ReferenceStrategy {
  return {
    merge: (parameters, results) => {
      const lipschitz = 1 / LOCAL.learningRate
      const steps = results.map(({ change, initialLoss }) => times(initialLoss ** q * lipschitz, change))
      const divisor = results.reduce((all, { change, initialLoss }) => {
        const norm = change.reduce((squares, value) => squares + (lipschitz * value) ** 2, 0)
        return all + q * initialLoss ** (q - 1) * norm + lipschitz * initialLoss ** q
      }, 0)
      return plus(parameters, times(1 / divisor, sum(steps)))
    },
  }
}

function fedNova(): ReferenceStrategy {
  return {
    merge: (parameters, results) => {
      const total = results.reduce((all, { samples }) => all + samples, 0)
      const effective = results.reduce((all, { samples, steps }) => all + (samples / total) * steps, 0)
      const directions = results.map(({ change, samples, steps }) => times(samples / total / steps, change))
      return plus(parameters, times(effective, sum(directions)))
    },
  }
}

const fedProx: ReferenceStrategy = {
  constants: (_node, parameters) => ({ reference: parameters }),
  merge: (parameters, results) => plus(parameters, weighted(results)),
}

const fedAvg: ReferenceStrategy = { merge: (parameters, results) => plus(parameters, weighted(results)) }

const median: ReferenceStrategy = {
  merge: (parameters, results) =>
    parameters.length === 0
      ? new Float64Array(0)
      : plus(
          parameters,
          Float64Array.from(parameters, (_, index) => {
            const values = results.map(({ change }) => change[index]!).sort((a, b) => a - b)
            return values[1]!
          }),
        ),
}

const krum: ReferenceStrategy = {
  merge: (parameters, results) => {
    const distance = (a: NodeResult, b: NodeResult): number =>
      zip(a.change, b.change, (x, y) => (x - y) ** 2).reduce((all, value) => all + value, 0)
    // Krum scores an update by its n - f - 2 nearest neighbors. Here, n - f - 2 = 1.
    const score = (one: NodeResult): number =>
      Math.min(...results.filter((other) => other !== one).map((other) => distance(one, other)))
    const chosen = results.toSorted((a, b) => score(a) - score(b))[0]!
    return plus(parameters, chosen.change)
  },
}

interface Case {
  readonly strategy: StrategyConfigurationInput
  readonly objective?: Objective
  readonly transfer?: TransferConfigurationInput
  readonly define: () => ReferenceStrategy
}

const cases: Case[] = [
  { strategy: { type: 'FedAdam', serverLearningRate: 0.05 }, define: fedAdam },
  { strategy: { type: 'Scaffold' }, objective: { type: 'Scaffold' }, define: scaffold },
  {
    strategy: { type: 'FedDyn', alpha: 0.5 },
    objective: { type: 'FedDyn', alpha: 0.5 },
    define: () => fedDyn(0.5),
  },
  {
    strategy: { type: 'FedProx', mu: 0.5 },
    objective: { type: 'Proximal', mu: 0.5 },
    define: () => fedProx,
  },
  { strategy: { type: 'QFedAvg', q: 0.5 }, define: () => qFedAvg(0.5) },
  { strategy: { type: 'FedNova' }, define: fedNova },
  { strategy: { type: 'Median' }, define: () => median },
  { strategy: { type: 'Krum', byzantine: 0 }, define: () => krum },
]

const encoded: Case[] = [
  { upload: { codec: { type: 'Int4' } }, define: () => fedAvg },
  { upload: { codec: { type: 'Int8' }, errorFeedback: true }, define: () => fedAvg },
  { upload: { codec: { type: 'TopK', fraction: 0.25 }, errorFeedback: true }, define: () => fedAvg },
].map(({ upload, define }) => ({
  strategy: { type: 'FedAvg' },
  transfer: { upload: upload as TransferConfigurationInput['upload'], download: { type: 'Delta' } },
  define,
}))

const describeCase = ({ strategy, transfer }: Case): string =>
  [strategy.type, transfer?.upload?.codec?.type].filter((part) => part !== undefined).join(' with ')

let campaign: LocalCampaign | undefined
afterEach(async () => {
  await campaign?.end()
})

async function trainReference(
  {
    trainer,
    definition,
    channel,
  }: { trainer: LocalTrainer; definition: ReferenceStrategy; channel: CodecChannel },
  parameters: Float32Array,
  round: number,
): Promise<NodeResult[]> {
  const results: NodeResult[] = []
  for (const node of NODES) {
    const constants = definition.constants?.(node, parameters) ?? {}
    const request = { ...localRequest(node, round), parameters, constants, measureInitialLoss: true }
    const { parameters: after, samples, steps, initialLoss = NaN } = await trainer.trainEpochs(request)
    const change = await channel.transmit(
      node,
      round,
      zip(after, parameters, (x, y) => x - y),
    )
    results.push({ node, samples, steps, initialLoss, change })
  }
  return results
}

describe('a campaign with restarts in every round', () => {
  it.each([...cases, ...encoded].map((one) => ({ ...one, name: describeCase(one) })))(
    'matches the reference implementation of $name',
    async ({ strategy, objective = { type: 'Plain' }, transfer = {}, define }) => {
      campaign = await LocalCampaign.begin({
        training: {
          loss: { type: 'MeanSquaredError' },
          optimizer: { type: 'SGD' },
          objective,
          batchSize: 8,
        },
        strategy,
        transfer,
      })
      for (const node of NODES.slice(1)) campaign.startPod(node).catch(() => undefined)
      const compiled = await campaign.compileReference()
      const trainer = await LocalTrainer.load(compiled)
      const reference = { trainer, definition: define(), channel: new CodecChannel(transfer, trainer) }
      let parameters = new Float32Array(compiled.initialParameters.slice().buffer)
      for (let round = 1; round <= ROUNDS; round++) {
        const results = await trainReference(reference, parameters, round)
        const expected = reference.definition.merge(parameters, results, round)
        const { current } = await campaign.finishRoundWithRestarts(round)
        expect(current?.received).toBe(NODES.length)
        const merged = await campaign.parameters(current?.parametersDigest ?? '')
        const largest = zip(merged, expected, (x, y) => Math.abs(x - y)).reduce((a, b) => Math.max(a, b), 0)
        expect(largest).toBeLessThan(1e-5)
        parameters = new Float32Array(merged)
      }
      await trainer.close()
    },
  )
})
