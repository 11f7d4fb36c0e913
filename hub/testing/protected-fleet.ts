// Plays the operator and three pods in a campaign with clipping or a guarantee.
import { TransferConfiguration } from '#federation/codecs/configuration.ts'
import { CAMPAIGN } from '#federation/coordinator/testing/plans.ts'
import { serializeProtection } from '#federation/privacy/settings.ts'
import {
  RoundState_Phase as Phase,
  type CampaignPlan,
  type CampaignState,
  type EvaluationResult,
  type RoundPlan,
  type TrainingPlan,
} from '#federation/wire/generated/tributary.ts'
import { patch, TestParticipant, type HttpResponse, type TestUpdate } from './clients.ts'
import { podToken } from './fakes.ts'
import type { Scenario } from './scenario.ts'

export const FLEET = ['a', 'b', 'c']

type Settings = Partial<CampaignPlan> & { readonly training: TrainingPlan }

export class ProtectedFleet {
  readonly #scenario: Scenario
  readonly #settings: Settings
  readonly #pods = new Map<string, TestParticipant>()

  constructor(scenario: Scenario, settings: Settings) {
    this.#scenario = scenario
    this.#settings = settings
  }

  async plan(changes: Partial<RoundPlan> = {}): Promise<CampaignState> {
    const limits = { minimumUpdates: 1, deadlineSeconds: 60, rounds: 3, population: FLEET.length }
    return this.#scenario.applyCampaign({
      participants: FLEET.map((node) => ({ node, pod: `pod-${node}` })),
      round: { round: 1, attempt: 1, participants: FLEET, ...limits, ...changes },
      ...this.#settings,
    })
  }

  /** Connects a pod that announces the campaign's settings. */
  pod(node: string): TestParticipant {
    const { protection = {} } = TransferConfiguration.parse(JSON.parse(this.#settings.training.transfer))
    const hello = { protection: serializeProtection(protection) }
    const { participation } = this.#scenario.clients
    return this.#pods.getOrInsertComputed(
      node,
      () => new TestParticipant(participation, podToken(node), CAMPAIGN, hello),
    )
  }

  async prepare(node: string, bytes: Uint8Array, changes: Partial<TestUpdate> = {}): Promise<TestUpdate> {
    return { ...(await this.#scenario.buildUpdate(this.pod(node), node, bytes)), ...changes }
  }

  async upload(update: TestUpdate): Promise<HttpResponse> {
    return patch(this.#scenario.endpoint, update, { token: podToken(update.participant) })
  }

  async send(node: string, bytes: Uint8Array, changes: Partial<TestUpdate> = {}): Promise<HttpResponse> {
    return this.upload(await this.prepare(node, bytes, changes))
  }

  async evaluate(node: string, changes: Partial<EvaluationResult> = {}): Promise<void> {
    const { round, parameters } = await this.pod(node).waitFor('evaluate')
    const value = {
      round,
      parametersDigest: parameters?.digest ?? '',
      samples: 1,
      metrics: { loss: 1 },
      ...changes,
    }
    this.pod(node).send({ kind: { $case: 'evaluation', value } })
  }

  async finish(nodes = FLEET): Promise<CampaignState> {
    for (const node of nodes) await this.evaluate(node)
    return this.#scenario.waitForPhase(Phase.DONE)
  }

  /** Waits for the merge of the current round. */
  async merged(): Promise<number[]> {
    const { current } = await this.#scenario.waitForPhase(Phase.EVALUATING)
    const { body } = await this.#scenario.blob(current?.parametersDigest ?? '')
    return [...new Float32Array(Uint8Array.from(body).buffer)]
  }

  async restart(whileDown?: () => Promise<void>): Promise<void> {
    this.#pods.clear()
    await this.#scenario.restart(whileDown)
  }
}
