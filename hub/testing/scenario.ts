// A test fixture with a hub, one model and one campaign. It plays the operator, the training pods and the agents.
import {
  ModelState_Phase,
  RoundState_Phase,
  type CampaignPlan,
  type CampaignState,
  type DesiredModels,
  type ModelPlan,
  type ModelState,
  type ModelVersion,
  type PublishRequest,
} from '#federation/wire/generated/tributary.ts'
import { RELEASE } from '#federation/releases.ts'
import { CAMPAIGN, campaignPlan, MODEL } from '#federation/coordinator/testing/plans.ts'
import { BlobStore } from '#federation/coordinator/store/blobs.ts'
import { blobPath } from '#federation/wire/protocol.ts'
import type { HubOptions } from '../options.ts'
import {
  bearer,
  call,
  createClients,
  floats,
  http,
  patch,
  TestParticipant,
  type HttpResponse,
  type Endpoint,
  type TestUpdate,
} from './clients.ts'
import { applyCampaign, applyModel, getCampaign, getModel } from './control.ts'
import { agentToken, operatorToken, podToken } from './fakes.ts'
import { MODEL_URI, startTestHub, type TestHub } from './harness.ts'

export function modelPlan(changes: Partial<ModelPlan> = {}): ModelPlan {
  const names = { namespace: 'city', name: 'traffic' }
  return {
    uid: MODEL,
    ...names,
    storageUri: MODEL_URI,
    digest: '',
    servingNodes: ['a', 'b'],
    data: '',
    ...changes,
  }
}

const MAX_POLL_MS = 80

type Clients = ReturnType<typeof createClients>

interface AgentConnection {
  readonly desired: DesiredModels[]
  readonly stream: ReturnType<Clients['distribution']['follow']>
}

export class Scenario {
  readonly test: TestHub
  #clients: Clients

  private constructor(test: TestHub) {
    this.test = test
    this.#clients = createClients(this.endpoint)
  }

  static async start(changes: Partial<HubOptions> = {}): Promise<Scenario> {
    return new Scenario(await startTestHub(changes))
  }

  get endpoint(): Endpoint {
    return { port: this.test.hub.port, authority: this.test.authority }
  }

  get clients(): Clients {
    return this.#clients
  }

  async stop(): Promise<void> {
    this.#clients.close()
    await this.test.close()
  }

  async restart(whileDown?: () => Promise<void>): Promise<void> {
    this.#clients.close()
    await this.test.restart(whileDown)
    this.#clients = createClients(this.endpoint)
  }

  async applyModel(plan = modelPlan(), token = operatorToken): Promise<ModelState> {
    return applyModel(this.#clients.control, plan, token)
  }

  async model(): Promise<ModelState> {
    return getModel(this.#clients.control, { uid: MODEL }, operatorToken)
  }

  async modelReady(): Promise<void> {
    await this.applyModel()
    await until(async () => (await this.model()).phase === ModelState_Phase.READY)
  }

  async applyCampaign(changes: Partial<CampaignPlan> = {}, token = operatorToken): Promise<CampaignState> {
    return applyCampaign(this.#clients.control, campaignPlan(changes), token)
  }

  async campaign(uid = CAMPAIGN): Promise<CampaignState> {
    return getCampaign(this.#clients.control, { uid }, operatorToken)
  }

  async publish(round: number): Promise<ModelVersion> {
    const publish = this.#clients.control.publishVersion.bind(this.#clients.control)
    const request = { modelUid: MODEL, campaign: CAMPAIGN, round }
    return call<PublishRequest, ModelVersion>(publish, request, operatorToken)
  }

  async waitForPhase(phase: NonNullable<CampaignState['current']>['phase']): Promise<CampaignState> {
    await until(async () => (await this.campaign()).current?.phase === phase)
    return this.campaign()
  }

  /** `kept` lists the rounds whose updates the pod still stores in case the edge controller is lost. */
  participant(node: string, round = 0, kept: number[] = []): TestParticipant {
    const hello = { round, kept: { updates: kept.map((number) => ({ round: number })) } }
    return new TestParticipant(this.#clients.participation, podToken(node), CAMPAIGN, hello)
  }

  /** Waits for the pod's training assignment and builds the node's update for it. */
  async buildUpdate(pod: TestParticipant, node: string, bytes: Uint8Array, samples = 1): Promise<TestUpdate> {
    const { round, parameters } = await pod.waitFor('train')
    const fields = { campaign: CAMPAIGN, round, participant: node, steps: 3, loss: 0.5 }
    return { ...fields, bytes, samples, parameters: parameters?.digest ?? '' }
  }

  async evaluate(pod: TestParticipant, samples: number, metrics: Record<string, number>): Promise<void> {
    const { round, parameters } = await pod.waitFor('evaluate')
    const value = { round, parametersDigest: parameters?.digest ?? '', samples, metrics }
    pod.send({ kind: { $case: 'evaluation', value } })
  }

  /** Runs a one-round campaign and publishes the model's next version. */
  async publishNext(): Promise<void> {
    await this.applyCampaign()
    const a = this.participant('a')
    const b = this.participant('b')
    for (const update of [
      await this.buildUpdate(a, 'a', floats(1, 1, 1, 1)),
      await this.buildUpdate(b, 'b', floats(3, 3, 3, 3)),
    ])
      await patch(this.endpoint, update, { token: podToken(update.participant) })
    await Promise.all([this.evaluate(a, 10, { loss: 1 }), this.evaluate(b, 10, { loss: 1 })])
    await this.waitForPhase(RoundState_Phase.DONE)
    await this.publish(1)
  }

  /** Connects a node's agent, reports the `loaded` models, and records the desired models that it receives. */
  follow(node: string, loaded: readonly string[] = []): AgentConnection {
    const stream = this.#clients.distribution.follow(bearer(agentToken(node)))
    const desired: DesiredModels[] = []
    stream.on('data', (message: DesiredModels) => desired.push(message))
    stream.on('error', () => undefined)
    const fields = { version: 1, digest: '', failureReason: '', failureMessage: '', failedVersion: 0 }
    const models = loaded.map((name) => ({ namespace: 'city', name, ...fields }))
    stream.write({ softwareVersion: RELEASE, models })
    return { desired, stream }
  }

  /** Downloads a blob. Without a token, reads it directly from the volume and returns status 404 if it is missing. */
  async blob(digest: string, token?: string): Promise<HttpResponse> {
    if (token !== undefined) return http(this.endpoint, { path: blobPath(digest), token })
    const body = await new BlobStore(this.test.directory).read(digest).catch(() => undefined)
    return { status: body ? 200 : 404, headers: {}, body: body ?? Buffer.alloc(0) }
  }
}

/** Polls with backoff, so that the awaited work gets CPU time. The only time limit is the test's timeout. */
export async function until(condition: () => Promise<boolean> | boolean): Promise<void> {
  for (let pauseMs = 5; !(await condition()); pauseMs = Math.min(2 * pauseMs, MAX_POLL_MS))
    await new Promise((resolve) => setTimeout(resolve, pauseMs))
}
