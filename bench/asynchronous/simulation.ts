/* Runs synchronous and asynchronous rounds on the same clients. Training is real; the clock is simulated. */
import { Random } from '#training/random.ts'
import type { LocalTrainer } from '#training/index.ts'

import { normal } from '../../examples/digits/samples.ts'
import { type Digits, selectRows } from '../digits.ts'
import { subtract, type LocalUpdate, mergeInMemory } from '../merging.ts'

export interface Fleet {
  readonly trainer: LocalTrainer
  readonly parameters: Float32Array
  readonly digits: Digits
  /** Training time of each client. */
  readonly times: readonly number[]
  readonly seed: number
}

export interface RunResult {
  readonly accuracies: readonly { readonly time: number; readonly accuracy: number }[]
  /** Time at which the target accuracy was first reached, if ever. */
  readonly reachedAt: number | undefined
}

interface StopCondition {
  readonly target: number
  readonly maxTime: number
}

const TIMES_STREAM = 5
const DRAW_STREAM = 6
const SPREAD = 0.5
const SLOWEST_SHARE = 0.1
const SLOWEST_FACTOR = 10
const LEARNING_RATE = 0.05
const EPOCHS = 1
const MAX_STALENESS = 20

/** Draws log-normal training times with median 1. A tenth of the clients take ten times as long. */
export function drawTrainingTimes(clients: number, seed: number): number[] {
  const random = new Random(seed, TIMES_STREAM)
  const slow = Math.round(clients * SLOWEST_SHARE)
  return Array.from({ length: clients }, (_, client) => {
    const time = Math.exp(SPREAD * normal(random))
    return client < slow ? time * SLOWEST_FACTOR : time
  })
}

/** Each round waits for all its participants. */
export async function runSynchronous(
  fleet: Fleet,
  rule: StopCondition & { participants: number },
): Promise<RunResult> {
  const random = new Random(fleet.seed, DRAW_STREAM)
  const tracker = new AccuracyTracker(fleet, rule)
  let parameters = fleet.parameters
  let time = 0
  for (let round = 1; !tracker.isOver(time); round++) {
    const chosen = draw(random, fleet.times.length, rule.participants)
    const updates: LocalUpdate[] = []
    for (const client of chosen) updates.push(await train(fleet, { client, parameters, version: round }))
    time += Math.max(...chosen.map((client) => fleet.times[client] ?? 0))
    parameters = await mergeInMemory({ type: 'FedAvg' }, parameters, updates)
    await tracker.evaluate(time, parameters)
  }
  return tracker
}

interface Running {
  readonly client: number
  readonly endsAt: number
  readonly version: number
  readonly parameters: Float32Array
}

/** Starts another client whenever a client finishes, and merges after every `bufferSize` updates. */
export async function runAsynchronous(
  fleet: Fleet,
  rule: StopCondition & { busy: number; bufferSize: number },
): Promise<RunResult> {
  const random = new Random(fleet.seed, DRAW_STREAM)
  const tracker = new AccuracyTracker(fleet, rule)
  let parameters = fleet.parameters
  let version = 0
  let buffer: LocalUpdate[] = []
  const begin = (client: number, time: number): Running => ({
    client,
    endsAt: time + (fleet.times[client] ?? 0),
    version,
    parameters,
  })
  const running = draw(random, fleet.times.length, rule.busy).map((client) => begin(client, 0))
  for (let time = 0; !tracker.isOver(time);) {
    const done = running.reduce((first, job) => (job.endsAt < first.endsAt ? job : first))
    time = done.endsAt
    const update = await train(fleet, done)
    const staleness = version - done.version
    // A client may submit twice before a merge, so each update gets a unique participant name.
    const participant = `${update.participant} ${buffer.length}`
    if (staleness <= MAX_STALENESS) buffer.push({ ...update, participant, staleness })
    if (buffer.length === rule.bufferSize) {
      const strategy = { type: 'FedBuff', bufferSize: rule.bufferSize, maxStaleness: MAX_STALENESS } as const
      parameters = await mergeInMemory(strategy, parameters, buffer)
      version += 1
      buffer = []
      await tracker.evaluate(time, parameters)
    }
    const busy = new Set(running.filter((job) => job !== done).map(({ client }) => client))
    const idle = fleet.times.flatMap((_, client) => (busy.has(client) ? [] : [client]))
    running[running.indexOf(done)] = begin(idle[random.uint32() % idle.length] ?? done.client, time)
  }
  return tracker
}

async function train(
  { trainer, digits, seed }: Fleet,
  { client, parameters, version }: Pick<Running, 'client' | 'parameters' | 'version'>,
): Promise<LocalUpdate> {
  const samples = selectRows(digits, digits.clients[client] ?? [])
  const clientSeed = (seed * 1000 + client) * 100_000 + version
  const request = { parameters, samples, epochs: EPOCHS, learningRate: LEARNING_RATE, seed: clientSeed }
  const trained = await trainer.trainEpochs(request)
  const participant = `client-${String(client).padStart(3, '0')}`
  return { participant, samples: samples.count, difference: subtract(trained.parameters, parameters) }
}

class AccuracyTracker implements RunResult {
  readonly accuracies: { time: number; accuracy: number }[] = []
  reachedAt: number | undefined
  readonly #fleet: Fleet
  readonly #rule: StopCondition

  constructor(fleet: Fleet, rule: StopCondition) {
    this.#fleet = fleet
    this.#rule = rule
  }

  isOver(time: number): boolean {
    return this.reachedAt !== undefined || time >= this.#rule.maxTime
  }

  async evaluate(time: number, parameters: Float32Array): Promise<void> {
    const { trainer, digits } = this.#fleet
    const { metrics } = await trainer.evaluate({ parameters, samples: selectRows(digits, digits.test) })
    const accuracy = metrics.accuracy ?? 0
    this.accuracies.push({ time, accuracy })
    if (accuracy >= this.#rule.target) this.reachedAt ??= time
  }
}

function draw(random: Random, clients: number, count: number): number[] {
  const order = Uint32Array.from({ length: clients }, (_, index) => index)
  random.shuffle(order)
  return [...order.subarray(0, count)]
}
