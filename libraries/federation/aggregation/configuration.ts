// The table of strategies. The plan and manifest schemas, validation and `kubectl explain` all derive from it.
import * as z from 'zod'
import { choiceSchema, type Row, type TypeIn } from '#training/choice.ts'
import type { Objective } from '#training/configuration.ts'
import { bulyan } from './strategies/bulyan.ts'
import { fedAdagrad } from './strategies/fed-adagrad.ts'
import { fedAdam } from './strategies/fed-adam.ts'
import { fedAvg } from './strategies/fed-avg.ts'
import { fedAvgM } from './strategies/fed-avg-m.ts'
import { fedBuff } from './strategies/fed-buff.ts'
import { fedDyn } from './strategies/fed-dyn.ts'
import { fedNova } from './strategies/fed-nova.ts'
import { fedYogi } from './strategies/fed-yogi.ts'
import { geometricMedian } from './strategies/geometric-median.ts'
import { krum, multiKrum } from './strategies/krum.ts'
import { median } from './strategies/median.ts'
import { normClipping } from './strategies/norm-clipping.ts'
import { qFedAvg } from './strategies/q-fed-avg.ts'
import { scaffold } from './strategies/scaffold.ts'
import type { MergingRule } from './strategy.ts'
import { trimmedMean } from './strategies/trimmed-mean.ts'

/** An update count as a linear formula: Σ factor × parameter + `plus`. */
export interface CountBound {
  readonly factors: Readonly<Record<string, number>>
  readonly plus: number
}

export interface StrategyRow<Parameters extends z.core.$ZodShape> extends Row<Parameters> {
  readonly merge: (parameters: z.output<z.ZodObject<Parameters>>) => MergingRule
  /** Lower bounds on the number of updates. All bounds must be met. The default minimum is 1. */
  readonly minUpdates?: readonly CountBound[]
  /** True if the strategy compares updates pairwise. The number of updates is then limited. */
  readonly comparesUpdates?: true
  /** True if an edge controller may replace its nodes' updates with Σ samples · update and Σ samples. */
  readonly allowsTiers?: true
  /** The term that nodes add to their local loss. */
  readonly objective?: (parameters: z.output<z.ZodObject<Parameters>>) => Objective
}

const row = <P extends z.core.$ZodShape>(strategy: StrategyRow<P>): StrategyRow<P> => strategy

const serverLearningRate = (value: number) =>
  z.number().gt(0).max(1e6).default(value).describe('Learning rate of the server optimizer.')
const decay = (value: number, description: string) =>
  z.number().min(0).lt(1).default(value).describe(description)
const tau = z
  .number()
  .gt(0)
  .max(1)
  .default(1e-3)
  .describe('Added to the denominator for stability. Larger values reduce adaptivity.')
const byzantine = z
  .int()
  .min(0)
  .max(1024)
  .describe('Maximum number of malicious or faulty participants to tolerate.')
const adaptive = (rate: number) => ({
  serverLearningRate: serverLearningRate(rate),
  beta1: decay(0.9, 'Decay rate of the first moment.'),
  beta2: decay(0.99, 'Decay rate of the second moment.'),
  tau,
})

const serverOptimizer = {
  meaning: 'a server optimizer applied to the weighted mean',
  allowsTiers: true,
} as const
const forNonIid = { meaning: 'for heterogeneous (non-IID) data' } as const
const byzantineRobust = { meaning: 'robust to malicious or faulty participants' } as const

/** Sources of `minUpdates`: Yin 2018, Blanchard 2017 (Krum), El Mhamdi 2018 (Bulyan) and Allouah 2023. */
export const STRATEGIES = {
  FedAvg: row({
    meaning: 'mean of the updates weighted by training samples (McMahan et al. 2017)',
    parameters: {},
    allowsTiers: true,
    merge: fedAvg,
  }),
  FedAvgM: row({
    ...serverOptimizer,
    parameters: {
      serverLearningRate: serverLearningRate(1),
      serverMomentum: decay(0.9, 'Momentum of the server optimizer.'),
    },
    merge: fedAvgM,
  }),
  FedAdagrad: row({
    ...serverOptimizer,
    parameters: { serverLearningRate: serverLearningRate(0.1), tau },
    merge: fedAdagrad,
  }),
  FedAdam: row({ ...serverOptimizer, parameters: adaptive(0.1), merge: fedAdam }),
  FedYogi: row({ ...serverOptimizer, parameters: adaptive(0.01), merge: fedYogi }),
  FedProx: row({
    ...forNonIid,
    parameters: {
      mu: z.number().min(0).max(1e6).describe("Weight of the proximal term in a node's loss."),
    },
    allowsTiers: true,
    objective: ({ mu }) => (mu > 0 ? { type: 'Proximal', mu } : { type: 'Plain' }),
    merge: fedAvg,
  }),
  Scaffold: row({
    ...forNonIid,
    parameters: { serverLearningRate: serverLearningRate(1) },
    objective: () => ({ type: 'Scaffold' }),
    merge: scaffold,
  }),
  FedNova: row({ ...forNonIid, parameters: {}, merge: fedNova }),
  QFedAvg: row({
    ...forNonIid,
    parameters: {
      q: z
        .number()
        .min(0)
        .max(100)
        .describe(
          'Fairness exponent. 0 gives a plain mean; larger values give more weight to nodes with a high loss.',
        ),
    },
    merge: qFedAvg,
  }),
  FedDyn: row({
    ...forNonIid,
    parameters: {
      alpha: z.number().gt(0).max(1e6).describe("Weight of the dynamic regularizer in a node's loss."),
    },
    objective: ({ alpha }) => ({ type: 'FedDyn', alpha }),
    merge: fedDyn,
  }),
  FedBuff: row({
    meaning: 'asynchronous, does not wait for slow nodes',
    parameters: {
      bufferSize: z
        .int()
        .min(1)
        .max(10000)
        .describe('Number of updates that closes a round, even if other nodes are still training.'),
      maxStaleness: z
        .int()
        .min(0)
        .max(100)
        .default(20)
        .describe(
          'Maximum age of an update, in rounds; older updates are dropped. The hub keeps the parameters of this many past rounds.',
        ),
      serverLearningRate: serverLearningRate(1),
    },
    merge: fedBuff,
  }),
  Median: row({ ...byzantineRobust, parameters: {}, merge: median }),
  TrimmedMean: row({
    ...byzantineRobust,
    parameters: {
      trimmed: z.int().min(0).max(10000).describe('Number of values dropped from each end, per coordinate.'),
    },
    minUpdates: [{ factors: { trimmed: 2 }, plus: 1 }],
    merge: trimmedMean,
  }),
  Krum: row({
    ...byzantineRobust,
    parameters: { byzantine },
    minUpdates: [{ factors: { byzantine: 2 }, plus: 3 }],
    comparesUpdates: true,
    merge: krum,
  }),
  MultiKrum: row({
    ...byzantineRobust,
    parameters: {
      byzantine,
      selected: z.int().min(1).max(1024).describe('Number of best-scoring updates to average.'),
    },
    minUpdates: [
      { factors: { byzantine: 2 }, plus: 3 },
      // With fewer updates, the selection would have to include a Byzantine update.
      { factors: { byzantine: 1, selected: 1 }, plus: 0 },
    ],
    comparesUpdates: true,
    merge: multiKrum,
  }),
  Bulyan: row({
    ...byzantineRobust,
    parameters: { byzantine },
    minUpdates: [{ factors: { byzantine: 4 }, plus: 3 }],
    comparesUpdates: true,
    merge: bulyan,
  }),
  GeometricMedian: row({
    ...byzantineRobust,
    parameters: {
      maxIterations: z.int().min(1).max(1000).default(100).describe('Maximum number of iterations.'),
      tolerance: z
        .number()
        .min(0)
        .lt(1)
        .default(1e-6)
        .describe('Stops when the relative decrease in the sum of distances falls below this value.'),
    },
    comparesUpdates: true,
    merge: geometricMedian,
  }),
  NormClipping: row({
    ...byzantineRobust,
    parameters: {
      byzantine,
      maximumNorm: z
        .number()
        .gt(0)
        .max(1e18)
        .optional()
        .describe('Norm to clip updates to. If omitted, it is chosen adaptively from the updates.'),
    },
    minUpdates: [{ factors: { byzantine: 2 }, plus: 1 }],
    comparesUpdates: true,
    merge: normClipping,
  }),
}

export const StrategyConfiguration = choiceSchema(STRATEGIES)
export type StrategyConfiguration = z.infer<typeof StrategyConfiguration>
export type StrategyConfigurationInput = z.input<typeof StrategyConfiguration>
export type StrategyType = TypeIn<typeof STRATEGIES>
export type Configured<Type extends StrategyType> = Extract<StrategyConfiguration, { type: Type }>

/** Parses a plan's strategy. The error lists each invalid field, its value and the expected value. */
export function readStrategyConfiguration(value: unknown): StrategyConfiguration {
  const result = StrategyConfiguration.safeParse(value, { reportInput: true })
  if (result.success) return result.data
  const problems = result.error.issues.map(({ path, message, input }) => {
    const found = input === undefined ? '' : ` (got ${JSON.stringify(input)})`
    return `${['strategy', ...path.map(String)].join('.')}: ${message}${found}`
  })
  throw new Error(problems.join('; '))
}
