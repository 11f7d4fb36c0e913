// Runs a campaign for every strategy over real connections. In each round, the hub is killed before the last update
// arrives and again after it acknowledges that update. The result must match the formula in the strategy's paper. It
// must also be bit-identical to the result of an undisturbed hub.
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeAll, describe, expect, it } from 'vitest'
import { readStrategyConfiguration, STRATEGIES as ALL } from '#federation/aggregation/configuration.ts'
import { getLocalObjective } from '#federation/aggregation/create-strategy.ts'
import { Random } from '#training/random.ts'
import { HubHttp } from '#federation/wire/transfer/http.ts'
import { type CampaignState, RoundState_Phase } from '#federation/wire/generated/tributary.ts'
import { blobPath } from '#federation/wire/protocol.ts'
import { uploadUpdate } from '#federation/wire/transfer/upload.ts'
import { createClients, http, sha256 } from '../testing/clients.ts'
import { applyCampaign, applyModel, getCampaign } from '../testing/control.ts'
import { operatorToken, podToken, tinyModel } from '../testing/fakes.ts'
import { createFormula, type NodeUpdate, STRATEGIES } from '../testing/formulas.ts'
import { KillableHub } from '../testing/killable-hub.ts'
import { campaignPlan } from '#federation/coordinator/testing/plans.ts'
import { modelPlan, until } from '../testing/scenario.ts'

const NODES = ['a', 'b', 'c', 'd', 'e', 'f', 'g']
const PARAMETERS = 300
const ROUNDS = 2
const LEARNING_RATE = 0.1
const TIMEOUT_MS = 5 * 60_000

const campaignUid = (index: number): string =>
  `f0000000-0000-4000-8000-${(0x100 + index).toString(16).padStart(12, '0')}`

/** A node's update for a round. The last node is Byzantine; the others roughly agree. */
function buildUpdate(node: string, round: number): NodeUpdate {
  const index = NODES.indexOf(node)
  const common = new Float32Array(2 * PARAMETERS)
  const own = new Float32Array(2 * PARAMETERS)
  new Random(round).fillUniform(common)
  new Random(100 * round + index).fillUniform(own)
  const factor = index === NODES.length - 1 ? -20 : 1
  const values = Array.from(common, (value, at) => {
    return Math.fround(factor * ((value - 0.5) / 8 + ((own[at] ?? 0) - 0.5) / 16))
  })
  return {
    change: values.slice(0, PARAMETERS),
    control: values.slice(PARAMETERS),
    samples: 10 + index,
    steps: 2 + (index % 3),
    initialLoss: 0.5 + index / 4,
  }
}

/** The merged parameters and their digest, indexed by strategy and then by round. */
type Merged = { digest: string; parameters: number[] }[][]

class Campaigns {
  readonly #hub: KillableHub
  readonly #dir: string
  readonly #disturbed: boolean
  /** Digest of the parameters that each campaign's current round starts from. */
  readonly #bases = STRATEGIES.map(() => sha256(Buffer.alloc(4 * PARAMETERS)))

  constructor(hub: KillableHub, dir: string, disturbed: boolean) {
    this.#hub = hub
    this.#dir = dir
    this.#disturbed = disturbed
  }

  async run(): Promise<Merged> {
    const merged: Merged = STRATEGIES.map(() => [])
    for (let round = 1; round <= ROUNDS; round++) {
      await this.#plan(round)
      await this.#finish(round)
      for (const [index, state] of (await this.#states()).entries()) {
        const digest = state.current?.parametersDigest ?? ''
        const { body } = await http(this.#hub.endpoint, { path: blobPath(digest), token: podToken('a') })
        const parameters = [...new Float32Array(Uint8Array.from(body).buffer)]
        merged[index]?.push({ digest, parameters })
        this.#bases[index] = digest
      }
    }
    return merged
  }

  /** The disturbed run uploads in reverse node order, to show that order does not matter. */
  async #finish(round: number): Promise<void> {
    const order = this.#disturbed ? NODES.toReversed() : NODES
    const last = order.at(-1) ?? ''
    for (const node of order.slice(0, -1)) await this.#send(node, round)
    await this.#kill()
    for (const state of await this.#states()) {
      expect(state.current).toMatchObject({
        round,
        received: NODES.length - 1,
        phase: RoundState_Phase.COLLECTING,
      })
    }
    await this.#send(last, round)
    await this.#kill()
    await until(async () => {
      const states = await this.#states()
      expect(states.map(({ failureMessage }) => failureMessage)).toEqual(STRATEGIES.map(() => ''))
      return states.every(({ current }) => current?.phase === RoundState_Phase.DONE)
    })
  }

  async #kill(): Promise<void> {
    if (!this.#disturbed) return
    await this.#hub.kill()
    await this.#hub.start()
  }

  async #plan(round: number): Promise<void> {
    const size = NODES.length
    const attempt = { round, attempt: 1, participants: NODES, minimumUpdates: size, deadlineSeconds: 600 }
    const participants = NODES.map((node) => ({ node, pod: `pod-${node}` }))
    await this.#withControl(async ({ control }) => {
      await applyModel(control, modelPlan(), operatorToken)
      for (const [index, strategy] of STRATEGIES.entries()) {
        const plan = campaignPlan({ uid: campaignUid(index), name: `campaign-${index}`, participants })
        const training = plan.training && {
          ...plan.training,
          strategy: JSON.stringify(strategy),
          training: JSON.stringify({
            ...(JSON.parse(plan.training.training) as object),
            objective: getLocalObjective(readStrategyConfiguration(strategy)),
          }),
        }
        const settings = { round: { ...attempt, rounds: ROUNDS, population: size }, training }
        const applied = { ...plan, ...settings, evaluationDeadlineSeconds: 1 }
        await applyCampaign(control, applied, operatorToken)
      }
    })
    await until(async () => (await this.#states()).every(({ current }) => current?.round === round))
  }

  /** Sends the node's update to every campaign. */
  async #send(node: string, round: number): Promise<void> {
    const { port, authority } = this.#hub.endpoint
    const readToken = async (): Promise<string> => Promise.resolve(podToken(node))
    const connection = new HubHttp({ host: '127.0.0.1', port, authority, readToken })
    const { change, control, initialLoss, samples, steps } = buildUpdate(node, round)
    for (const [index, { type }] of STRATEGIES.entries()) {
      const values = Float32Array.from(type === 'Scaffold' ? [...change, ...control] : change)
      const bytes = Buffer.from(values.buffer)
      const path = join(this.#dir, `${index}-${round}-${node}`)
      await writeFile(path, bytes)
      const outcome = await uploadUpdate(
        {
          campaign: campaignUid(index),
          round,
          participant: node,
          path,
          size: bytes.byteLength,
          digest: sha256(bytes),
          samples,
          steps,
          loss: 0.5,
          parameters: this.#bases[index] ?? '',
          ...(type === 'QFedAvg' && { initialLoss }),
        },
        {
          http: connection,
          signal: AbortSignal.timeout(180_000),
          random: () => 0.5,
          backoff: { initialMs: 20, maximumMs: 100 },
          chunkBytes: 64 * 1024,
        },
      )
      expect(outcome).toEqual({ kind: 'accepted' })
    }
    connection.destroy()
  }

  async #states(): Promise<CampaignState[]> {
    return this.#withControl(async ({ control }) => {
      return Promise.all(
        STRATEGIES.map(async (_, index) => getCampaign(control, { uid: campaignUid(index) }, operatorToken)),
      )
    })
  }

  async #withControl<T>(work: (clients: ReturnType<typeof createClients>) => Promise<T>): Promise<T> {
    const clients = createClients(this.#hub.endpoint)
    try {
      return await work(clients)
    } finally {
      clients.close()
    }
  }
}

async function runAll(disturbed: boolean): Promise<Merged> {
  const dir = await mkdtemp(join(tmpdir(), 'tributary-updates-'))
  const hub = await KillableHub.create(tinyModel(new Float32Array(PARAMETERS)))
  try {
    return await new Campaigns(hub, dir, disturbed).run()
  } finally {
    await hub.remove()
    await rm(dir, { recursive: true, force: true })
  }
}

let baseline: Merged
let disturbed: Merged
beforeAll(async () => {
  baseline = await runAll(false)
  disturbed = await runAll(true)
}, TIMEOUT_MS)

const named = STRATEGIES.map((strategy, index) => {
  const { type, ...members } = strategy
  return { name: [type, ...Object.entries(members).flat()].join(' '), index, strategy }
})

describe('hub killed between accepting updates and committing the round', () => {
  it.each(named)('produces the same bits as an undisturbed hub ($name)', ({ index }) => {
    const digests = (of: Merged): string[] => of[index]?.map(({ digest }) => digest) ?? []
    expect(digests(baseline)).toHaveLength(ROUNDS)
    expect(new Set(digests(baseline)).size).toBe(ROUNDS)
    expect(digests(disturbed)).toEqual(digests(baseline))
  })

  it.each(named)("matches the strategy's reference formula ($name)", ({ index, strategy }) => {
    const formula = createFormula(readStrategyConfiguration(strategy))
    let parameters: readonly number[] = Array<number>(PARAMETERS).fill(0)
    for (const [at, { parameters: merged }] of (disturbed[index] ?? []).entries()) {
      const round = at + 1
      const sent = NODES.map((node) => buildUpdate(node, round))
      const expected = formula(parameters, sent, { round, learningRate: LEARNING_RATE })
      const scale = Math.max(...expected.map(Math.abs))
      const largest = Math.max(...expected.map((value, i) => Math.abs(value - (merged[i] ?? NaN))))
      expect(largest / scale).toBeLessThan(1e-6)
      parameters = merged
    }
  })

  it('covers every strategy except FedBuff', () => {
    const all = Object.keys(ALL)
    const tried = new Set<string>(STRATEGIES.map(({ type }) => type))
    expect(all.filter((type) => !tried.has(type))).toEqual(['FedBuff'])
  })
})
