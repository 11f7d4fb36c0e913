// Finds the strategy that merges as a ServerApp does. Its class is only a hint: a strategy is accepted if Tributary's
// own merge reproduces every round of the dry runs.
import {
  StrategyConfiguration,
  type StrategyConfigurationInput,
} from '#federation/aggregation/configuration.ts'
import { createStrategy } from '#federation/aggregation/create-strategy.ts'
import { mergeUpdates, type Sink } from '#federation/aggregation/merge.ts'
import { inMemory } from '#federation/aggregation/reader.ts'
import { type DryRunReport, refuse } from './dry-run.ts'

export type Merges = Pick<DryRunReport, 'strategies' | 'settings' | 'epsilon' | 'merges'>

export interface FoundStrategy {
  /** For a round with this many updates. */
  readonly configure: (updates: number) => StrategyConfigurationInput
  readonly hasEqualWeights?: boolean
  /** How Tributary's strategy differs in a way that the dry runs do not show. */
  readonly difference?: string
}

/** Reads the first of these attributes that the strategy has, because Flower's two APIs name them differently. */
type Read = (...names: string[]) => number

const adaptive = (read: Read) => ({ serverLearningRate: read('eta'), tau: read('tau') })
const moments = (read: Read) => ({ ...adaptive(read), beta1: read('beta_1'), beta2: read('beta_2') })
const byzantine = (read: Read) => ({ byzantine: read('num_malicious_nodes', 'num_malicious_clients') })
const UNWEIGHTED = 'Flower weighs the selected updates by their samples, and Tributary weighs them equally'

function krum(read: Read): FoundStrategy {
  const selected = read('num_nodes_to_select', 'num_clients_to_keep')
  if (selected <= 1) return { configure: () => ({ type: 'Krum', ...byzantine(read) }) }
  return { configure: () => ({ type: 'MultiKrum', ...byzantine(read), selected }), difference: UNWEIGHTED }
}

const STOCK: Readonly<Record<string, (read: Read) => FoundStrategy>> = {
  FedAvgM: (read) => ({
    configure: () => ({
      type: 'FedAvgM',
      serverLearningRate: read('server_learning_rate'),
      serverMomentum: read('server_momentum'),
    }),
  }),
  FedAdagrad: (read) => ({ configure: () => ({ type: 'FedAdagrad', ...adaptive(read) }) }),
  FedAdam: (read) => ({ configure: () => ({ type: 'FedAdam', ...moments(read) }) }),
  FedYogi: (read) => ({ configure: () => ({ type: 'FedYogi', ...moments(read) }) }),
  FedMedian: () => ({ configure: () => ({ type: 'Median' }) }),
  FedTrimmedAvg: (read) => ({
    configure: (updates) => ({ type: 'TrimmedMean', trimmed: Math.floor(read('beta') * updates) }),
    difference: `Flower trims a share of ${read('beta')}, and Tributary a fixed number; adjust trimmed to the number of nodes`,
  }),
  Krum: krum,
  MultiKrum: krum,
  Bulyan: (read) => ({
    configure: () => ({ type: 'Bulyan', ...byzantine(read) }),
    difference:
      "Tributary's Bulyan picks updates one by one, and that of Flower's Message API all at once; the dry runs confirm only that both drop the outliers",
  }),
}

const MEAN: FoundStrategy = { configure: () => ({ type: 'FedAvg' }) }
/** Float32 sums of different orders differ by this share of the largest value, and float16 sums by a few steps. */
const TOLERANCE = { float32: 2e-5, steps: 8 }

/** Throws if no strategy reproduces the runs. */
export async function findStrategy(runs: readonly [Merges, ...Merges[]]): Promise<FoundStrategy> {
  const [{ strategies, settings, merges }] = runs
  checkConfirmable(runs[0])
  const read: Read = (...names) => names.map((name) => settings[name]).find((one) => one !== undefined) ?? NaN
  const stock = strategies.flatMap((name) => STOCK[name]?.(read) ?? []).slice(0, 1)
  const failures: string[] = []
  for (const candidate of [...stock, MEAN, { ...MEAN, hasEqualWeights: true }]) {
    const found = await Promise.all(runs.map((run) => findDeviation(candidate, run)))
    const failure = found.find((text) => text !== undefined)
    if (failure === undefined) return candidate
    failures.push(`${candidate.configure(merges[0]?.updates.length ?? 0).type} ${failure}`)
  }
  throw refuse(
    `merges in a way that Tributary lacks: ${failures[0]}. If the merge depends on a metric that your nodes always send with the same value, pass --metric NAME=VALUE`,
  )
}

function checkConfirmable({ strategies, merges }: Merges): void {
  const privacy = strategies.find((name) => /^(DifferentialPrivacy|DPFedAvg)/.test(name))
  if (privacy) throw refuse(`clips and adds noise with ${privacy}; remove that, and set spec.privacy instead`)
  if (strategies.includes('QFedAvg'))
    throw refuse(
      "uses Flower's QFedAvg, which weighs by another loss than Tributary's; record the app with FedAvg, and then set aggregation.strategy",
    )
  if (merges.some(({ updates }) => updates.length < 2))
    throw refuse('trains one node at a time, but a round merges the updates of several nodes')
  if (!merges[0]?.merged) throw refuse('never uses a merged model, so its merge cannot be confirmed')
}

async function findDeviation(candidate: FoundStrategy, run: Merges): Promise<string | undefined> {
  const tolerance = Math.max(TOLERANCE.float32, TOLERANCE.steps * run.epsilon)
  let state: Float32Array[] | undefined
  for (const [index, merge] of run.merges.entries()) {
    const parsed = StrategyConfiguration.safeParse(candidate.configure(merge.updates.length))
    if (!parsed.success) return `does not accept the app's ${parsed.error.issues[0]?.path.join('.')}`
    const tooFew = createStrategy(parsed.data).precondition(merge.updates.length)
    if (tooFew !== undefined) return `cannot merge round ${index + 1} (${tooFew})`
    const updates = merge.updates.map((one) => (candidate.hasEqualWeights ? { ...one, samples: 1 } : one))
    const [ours, ...next] = await mergeRound(parsed.data, { ...merge, updates }, index + 1, state)
    state = next
    const isClose = (theirs: number, at: number): boolean => {
      const sizes = [theirs, merge.base[at], ...updates.map(({ values }) => values[at])]
      const largest = Math.max(...sizes.map((value) => Math.abs(value ?? 0)))
      return Math.abs(theirs - (ours?.[at] ?? NaN)) <= tolerance * largest
    }
    if (merge.merged?.every(isClose) === false) return `gives other weights in round ${index + 1}`
  }
  return undefined
}

/** Returns the parameters, and then the server's state. */
async function mergeRound(
  configuration: StrategyConfiguration,
  { base, updates }: Merges['merges'][number],
  round: number,
  state: readonly Float32Array[] | undefined,
): Promise<Float32Array[]> {
  const strategy = createStrategy(configuration)
  const length = updates[0]?.values.length ?? 0
  const outputs = Array.from({ length: 1 + strategy.serverState.length }, (): Buffer[] => [])
  const collect =
    (index: number): Sink =>
    (bytes) =>
      Promise.resolve(void outputs[index]?.push(Buffer.from(bytes)))
  await mergeUpdates({
    strategy,
    updates: updates.map(({ samples, values }, index) => ({
      participant: String(index).padStart(8, '0'),
      samples,
      steps: 1,
      open: inMemory(Float32Array.from(values)),
    })),
    base: inMemory(Float32Array.from({ length }, (_, at) => base[at] ?? 0)),
    parameterCount: length,
    trainableCount: length,
    context: { round, participants: updates.length, learningRate: 1 },
    ...(state && { state: state.map(inMemory) }),
    write: collect(0),
    writeState: strategy.serverState.map((_, index) => collect(index + 1)),
  })
  return outputs.map((pieces) => new Float32Array(Uint8Array.from(Buffer.concat(pieces)).buffer))
}
