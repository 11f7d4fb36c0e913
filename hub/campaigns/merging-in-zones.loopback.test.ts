// Compares zoned and flat campaigns over real connections, for every strategy that supports zones. Each campaign runs
// two rounds, so that the strategy's state is tested too. Integer updates must give bit-identical results. Fractional
// updates must give results that agree to within 1e-6.
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import {
  readStrategyConfiguration,
  type StrategyConfigurationInput,
} from '#federation/aggregation/configuration.ts'
import { createStrategy } from '#federation/aggregation/create-strategy.ts'
import { Random } from '#training/random.ts'
import { type CampaignPlan } from '#federation/wire/generated/tributary.ts'
import { campaignPlan, tierNode } from '#federation/coordinator/testing/plans.ts'
import { patch, TestParticipant } from '../testing/clients.ts'
import { getCampaign } from '../testing/control.ts'
import { encodeValues, TestEdgeController, type SentUpdate } from '../testing/edge-controller.ts'
import { operatorToken, podToken } from '../testing/fakes.ts'
import { STRATEGIES } from '../testing/formulas.ts'
import { Scenario, until } from '../testing/scenario.ts'

const ZONES: Readonly<Record<string, readonly string[]>> = { east: ['a', 'b', 'c'], west: ['d', 'e'] }
const UNZONED_NODE = 'f'
const NODES = [...Object.values(ZONES).flat(), UNZONED_NODE]
const ROUNDS = 2

const TIERED = STRATEGIES.filter(
  (strategy) => createStrategy(readStrategyConfiguration(strategy)).allowsTiers,
)

type Kind = 'integers' | 'fractions'

function buildUpdate(node: string, round: number, kind: Kind): SentUpdate {
  const index = NODES.indexOf(node)
  const drawn = new Float32Array(4)
  new Random(100 * round + index).fillUniform(drawn)
  // Each coordinate has a fixed sign: cancellation would make the relative error of the mean meaningless.
  const values = Array.from(drawn, (value, i) => {
    const sized = (i % 2 === 0 ? 1 : -1) * (0.5 + value)
    return kind === 'fractions' ? Math.fround(sized) : Math.round(1000 * sized)
  })
  return { node, samples: 1 + ((7 * index) % 5), values }
}

let campaigns = 0

/** Runs one campaign. In a zoned run, every update of a zone goes through its controller. */
class Run {
  readonly #scenario: Scenario
  readonly #uid = `f0000000-0000-4000-8000-${String((campaigns += 1)).padStart(12, '0')}`
  readonly #strategy: StrategyConfigurationInput
  readonly #tiered: boolean

  constructor(scenario: Scenario, strategy: StrategyConfigurationInput, tiered: boolean) {
    this.#scenario = scenario
    this.#strategy = strategy
    this.#tiered = tiered
  }

  async merged(kind: Kind): Promise<Float32Array> {
    await this.#scenario.applyCampaign(this.#plan(1))
    const controllers = this.#tiered
      ? Object.keys(ZONES).map(
          (zone) => new TestEdgeController(this.#scenario, zone, { campaign: this.#uid }),
        )
      : []
    let digest = ''
    for (let round = 1; round <= ROUNDS; round++) {
      if (round > 1) await this.#scenario.applyCampaign(this.#plan(round))
      for (const controller of controllers) {
        const updates = (ZONES[controller.zone] ?? []).map((node) => buildUpdate(node, round, kind))
        expect((await controller.deliver(updates, round)).status).toBe(201)
      }
      for (const node of this.#tiered ? [UNZONED_NODE] : NODES) await this.#deliver(node, round, kind)
      digest = await this.#waitForRound(round)
    }
    for (const controller of controllers) controller.cancel()
    const { body } = await this.#scenario.blob(digest)
    return new Float32Array(Uint8Array.from(body).buffer)
  }

  async #deliver(node: string, round: number, kind: Kind): Promise<void> {
    const { endpoint, clients } = this.#scenario
    const pod = new TestParticipant(clients.participation, podToken(node), this.#uid)
    const { parameters } = await pod.waitFor('train', round)
    const { samples, values } = buildUpdate(node, round, kind)
    const metadata = { campaign: this.#uid, round, participant: node, steps: 3, loss: 0.5, samples }
    const update = { ...metadata, bytes: encodeValues({ values }), parameters: parameters?.digest ?? '' }
    expect((await patch(endpoint, update, { token: podToken(node) })).status).toBe(201)
    pod.cancel()
  }

  async #waitForRound(round: number): Promise<string> {
    const { control } = this.#scenario.clients
    let digest = ''
    await until(async () => {
      const { history } = await getCampaign(control, { uid: this.#uid }, operatorToken)
      digest = history.find((one) => one.round === round)?.parametersDigest ?? ''
      return digest !== ''
    })
    return digest
  }

  #plan(number: number): Partial<CampaignPlan> {
    const { training, round } = campaignPlan()
    const objective = this.#strategy.type === 'FedProx' ? { objective: { type: 'Proximal', mu: 0.5 } } : {}
    const counts = { participants: NODES, minimumUpdates: NODES.length, population: NODES.length }
    return {
      uid: this.#uid,
      name: `run-${this.#uid.slice(-3)}`,
      participants: NODES.map((node) => ({ node, pod: `pod-${node}` })),
      training: {
        ...training!,
        training: JSON.stringify({ ...(JSON.parse(training!.training) as object), ...objective }),
        strategy: JSON.stringify(this.#strategy),
      },
      round: { ...round!, ...counts, round: number },
      tiers: this.#tiered ? Object.entries(ZONES).map(([tier, nodes]) => tierNode(tier, nodes)) : [],
      // No node evaluates in this test, so keep the deadline short.
      evaluationDeadlineSeconds: 1,
    }
  }
}

let scenario: Scenario
beforeAll(async () => {
  scenario = await Scenario.start()
  await scenario.modelReady()
})
afterAll(async () => scenario.stop())

describe.each(TIERED)('zoned campaign (strategy $type)', (strategy) => {
  const both = async (kind: Kind): Promise<{ flat: Float32Array; tiered: Float32Array }> => {
    const runs = [false, true].map(async (isTiered) => new Run(scenario, strategy, isTiered).merged(kind))
    const [flat, tiered] = await Promise.all(runs)
    return { flat: flat!, tiered: tiered! }
  }

  it('matches a flat campaign bit for bit on integer updates', async () => {
    const { flat, tiered } = await both('integers')
    expect(tiered).toEqual(flat)
    expect(flat.every((value) => value !== 0)).toBe(true)
  })

  it('matches a flat campaign to within 1e-6 on fractional updates', async () => {
    const { flat, tiered } = await both('fractions')
    for (const [i, value] of flat.entries()) {
      expect(Math.abs((tiered[i] ?? NaN) - value)).toBeLessThanOrEqual(1e-6 * Math.abs(value))
    }
  })
})
