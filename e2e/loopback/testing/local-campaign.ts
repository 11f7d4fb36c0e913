// Test harness for a campaign without Kubernetes: a real hub, real training pods and a four-feature model, over TLS.
import { readFileSync } from 'node:fs'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { type Logger, pino } from 'pino'
import { expect } from 'vitest'

import { ENTRY } from '#edge-agent/testing/edge-process.ts'
import { AcceleratedClock } from '#edge-agent/testing/accelerated-clock.ts'
import { roundSeed } from '#edge-agent/trainer/participant/seed.ts'
import type { ModelFiles, Trainer } from '#edge-agent/trainer/jobs.ts'
import { runTraining, type TrainOptions } from '#edge-agent/trainer/trainer.ts'
import { RELEASE } from '#federation/releases.ts'
import type { StrategyConfigurationInput } from '#federation/aggregation/configuration.ts'
import { getMasking } from '#federation/privacy/settings.ts'
import { resolveEntry } from '#util/process/testing/bundles.ts'
import { TransferConfiguration, type TransferConfigurationInput } from '#federation/codecs/configuration.ts'
import {
  type CompiledModel,
  type Personalization,
  type Samples,
  type TrainRequest,
  type TrainingConfigurationInput,
  compileTraining,
  readModel,
} from '#training/index.ts'
import { Random } from '#training/random.ts'
import {
  type CampaignPlan,
  type CampaignState,
  HoldoutSplit,
  LateUpdates,
  type ModelState,
  ModelState_Phase,
  RoundState_Phase,
} from '#federation/wire/generated/tributary.ts'
import type { HubEndpoint } from '#federation/wire/endpoint.ts'
import { BlobStore } from '#federation/coordinator/store/blobs.ts'
import { findStablePort } from '#federation/wire/testing/stable-port.ts'
import type { ModelCompiler } from '#federation/coordinator/compiler.ts'
import { startModelCompiler } from '#hub/compiler/compiler.ts'
import { call, createClients } from '#hub/testing/clients.ts'
import { applyCampaign, applyModel, getCampaign, getModel } from '#hub/testing/control.ts'
import { operatorToken, podToken } from '#hub/testing/fakes.ts'
import type { HubOptions } from '#hub/options.ts'
import { MODEL_URI, type TestHub, startTestHub } from '#hub/testing/harness.ts'

import { certifyNodes, type Identities } from './synthetic-pod.ts'

export const CAMPAIGN = 'f0000000-0000-4000-8000-00000000000a'
export const MODEL = 'e0000000-0000-4000-8000-00000000000a'
export const NODES = ['edge-a', 'edge-b', 'edge-c'] as const
const FEATURES = 4
const LABELS = 2
export const LOCAL = {
  epochs: 2,
  learningRate: 0.05,
  seed: 42,
  holdoutFraction: 0.25,
  holdoutSplit: HoldoutSplit.TAIL,
}
/** The CLI entry file, which can run every worker role. */
const TOOL = new URL('../../../cli/main.ts', import.meta.url)
const modelFile = readFileSync(
  new URL('../../../libraries/training/testdata/regression.onnx', import.meta.url),
)

export interface CampaignSettings {
  readonly training: TrainingConfigurationInput
  readonly strategy: StrategyConfigurationInput
  readonly transfer?: TransferConfigurationInput
  readonly personalization?: Personalization
  /** Late updates are dropped by default. */
  readonly lateUpdates?: LateUpdates
  /** JSON of the settings of trees, which then replace the network. */
  readonly trees?: string
  readonly editCsv?: (csv: string, node: string) => string
  /** Replaces the pods' engine. */
  readonly createEngine?: (options: TrainOptions) => Promise<Trainer<ModelFiles>>
}

/** Generates a node's samples. Each node has a different row count and a different offset in one label. */
function generateRows(node: string): Samples {
  const index = NODES.indexOf(node as (typeof NODES)[number])
  const count = 30 + 7 * index
  const x = new Float32Array(count * FEATURES)
  new Random(index).fillUniform(x)
  const y = new Float32Array(count * LABELS)
  for (let row = 0; row < count; row++) {
    y[row * LABELS] = Math.fround(x[row * FEATURES]! - x[row * FEATURES + 1]!)
    y[row * LABELS + 1] = Math.fround(x[row * FEATURES + 2]! * 0.5 + index)
  }
  return { x, y, count }
}

function toCsv({ x, y, count }: Samples): string {
  const lines = ['first,target,second,third,other,fourth']
  for (let row = 0; row < count; row++) {
    const [a, b, c, d] = x.subarray(row * FEATURES, (row + 1) * FEATURES)
    const [target, other] = y.subarray(row * LABELS, (row + 1) * LABELS)
    lines.push([a, target, b, c, other, d].join(','))
  }
  return lines.join('\n')
}

type LocalRequest = Pick<TrainRequest, 'samples' | 'epochs' | 'learningRate' | 'seed'>

/** Returns a node's training request for a round, for computing reference results. */
export function localRequest(node: string, round: number): LocalRequest {
  const rows = generateRows(node)
  const count = rows.count - Math.floor(rows.count * LOCAL.holdoutFraction)
  const samples = { x: rows.x.subarray(0, count * FEATURES), y: rows.y.subarray(0, count * LABELS), count }
  const { epochs, learningRate } = LOCAL
  return { samples, epochs, learningRate, seed: roundSeed(LOCAL.seed, round, node) }
}

export class LocalCampaign {
  readonly settings: CampaignSettings
  readonly hub: TestHub
  readonly folder: string
  readonly log: Logger
  readonly stop = new AbortController()
  /** Tasks that end() waits for. */
  readonly running: Promise<unknown>[] = []
  readonly clients: ReturnType<typeof createClients>
  /** The clock used by the pods. */
  readonly clock = new AcceleratedClock(50)

  readonly #compiler: ModelCompiler
  /** Only with secure aggregation. */
  #identities: Identities | undefined

  private constructor(
    settings: CampaignSettings,
    { hub, compiler }: { hub: TestHub; compiler: ModelCompiler },
    folder: string,
  ) {
    this.settings = settings
    this.#compiler = compiler
    this.hub = hub
    this.folder = folder
    this.log = pino({ level: process.env['EDGE_TEST_LOG'] ?? 'silent' })
    this.clients = createClients({ port: hub.hub.port, authority: hub.authority })
  }

  /** Admits the model and applies the campaign, without starting a round. */
  static async begin(settings: CampaignSettings, changes: Partial<HubOptions> = {}): Promise<LocalCampaign> {
    // Reuse one compiler across hub restarts. A hub closes its compiler on exit, so replace close() with a no-op.
    const compiler = startModelCompiler({ entry: resolveEntry(TOOL) })
    const shared = { ...compiler, close: () => Promise.resolve() }
    const hub = await startTestHub({ compiler: shared, port: await findStablePort(), ...changes })
    hub.files.set(MODEL_URI, modelFile)
    const folder = await mkdtemp(join(tmpdir(), 'campaign-'))
    const campaign = new LocalCampaign(settings, { hub, compiler }, folder)
    if (getMasking(TransferConfiguration.parse(settings.transfer ?? {}).protection))
      campaign.#identities = await certifyNodes(NODES, (node) => campaign.workFolder(node), CAMPAIGN)
    await campaign.#admitModel()
    await campaign.apply(campaign.buildPlan(1, { round: undefined }))
    return campaign
  }

  async end(): Promise<void> {
    this.stop.abort(new Error('the test is over'))
    await Promise.allSettled(this.running)
    this.clients.close()
    await this.hub.close()
    await this.#compiler.close()
    await rm(this.folder, { recursive: true })
  }

  endpoint(token: string): HubEndpoint {
    const { port } = this.hub.hub
    return { host: '127.0.0.1', port, authority: this.hub.authority, readToken: async () => token }
  }

  /** @param parent the endpoint that the pod connects to first; defaults to the hub */
  async startPod(
    node: string,
    signal: AbortSignal = this.stop.signal,
    parent: HubEndpoint = this.endpoint(podToken(node)),
  ): Promise<string> {
    const path = join(this.folder, `${node}.csv`)
    const csv = toCsv(generateRows(node))
    await writeFile(path, this.settings.editCsv?.(csv, node) ?? csv)
    const options: TrainOptions = {
      hub: parent,
      campaign: CAMPAIGN,
      node,
      dataset: JSON.stringify({ path, labelColumns: ['target', 'other'] }),
      dataFolder: this.folder,
      workFolder: this.workFolder(node),
      protection: TransferConfiguration.parse(this.settings.transfer ?? {}).protection,
      operatorKey: this.#identities?.operatorKey,
      threadEntry: ENTRY,
      shardEntry: ENTRY,
      softwareVersion: RELEASE,
      log: this.log.child({ node }),
      random: Math.random,
      now: () => this.clock.now(),
      signal,
    }
    const engine = await this.settings.createEngine?.(options)
    const pod = runTraining({ ...options, ...(engine && { engine }) })
    this.running.push(pod)
    return await pod
  }

  workFolder(node: string): string {
    return join(this.folder, `work-${node}`)
  }

  buildPlan(round: number, changes: Partial<CampaignPlan> = {}): CampaignPlan {
    const { training, strategy, transfer, personalization, lateUpdates, trees } = this.settings
    const size = NODES.length
    return {
      uid: CAMPAIGN,
      namespace: 'city',
      name: 'campaign',
      modelUid: MODEL,
      training: {
        training: JSON.stringify(training),
        local: { ...LOCAL, trees },
        ...(trees && { survey: { minimumSamples: 1, columns: FEATURES, classes: 0, labels: 1 } }),
        schedule: JSON.stringify({ type: 'Constant' }),
        strategy: JSON.stringify(strategy),
        transfer: JSON.stringify(transfer ?? {}),
        ...(personalization && { personalization: JSON.stringify(personalization) }),
      },
      participants: NODES.map((node) => ({
        node,
        pod: `pod-${node}`,
        certificate: this.#identities?.certificates.get(node),
      })),
      round: {
        round,
        attempt: 1,
        participants: [...NODES],
        minimumUpdates: size,
        deadlineSeconds: 600,
        rounds: 10,
        population: size,
      },
      finished: false,
      finishedReason: '',
      controllersStay: false,
      evaluationDeadlineSeconds: 60,
      tiers: [],
      lateUpdates: lateUpdates ?? LateUpdates.DROP,
      ...changes,
    }
  }

  async apply(plan: CampaignPlan): Promise<CampaignState> {
    return await applyCampaign(this.clients.control, plan, operatorToken)
  }

  async delete(): Promise<void> {
    await call(
      this.clients.control.deleteCampaign.bind(this.clients.control),
      { uid: CAMPAIGN },
      operatorToken,
    )
  }

  async state(): Promise<CampaignState> {
    return await getCampaign(this.clients.control, { uid: CAMPAIGN }, operatorToken)
  }

  async model(): Promise<ModelState> {
    return await getModel(this.clients.control, { uid: MODEL }, operatorToken)
  }

  async compileReference(): Promise<CompiledModel> {
    return await compileTraining(readModel(modelFile), this.settings.training)
  }

  async finishRound(round: number): Promise<CampaignState> {
    await this.apply(this.buildPlan(round))
    const done = async () => {
      const { current } = await this.state()
      return [current?.round, current?.phase]
    }
    await expect.poll(done).toEqual([round, RoundState_Phase.DONE])
    return await this.state()
  }

  /** Like finishRound(), but restarts the hub and the first node's pod after the first update arrives. */
  async finishRoundWithRestarts(round: number): Promise<CampaignState> {
    const killed = new AbortController()
    const first = this.startPod(NODES[0], killed.signal)
    await this.apply(this.buildPlan(round))
    await expect.poll(async () => (await this.state()).current?.received).toBeGreaterThan(0)
    killed.abort(new Error('the pod is stopped'))
    await expect(first).rejects.toThrow('the pod is stopped')
    await this.hub.restart()
    const again = new AbortController()
    const second = this.startPod(NODES[0], again.signal)
    const state = await this.finishRound(round)
    again.abort(new Error('stopped'))
    await expect(second).rejects.toThrow('stopped')
    return state
  }

  async parameters(digest: string): Promise<Float32Array> {
    const body = await new BlobStore(this.hub.directory).read(digest)
    return new Float32Array(Uint8Array.from(body).buffer)
  }

  async #admitModel(): Promise<void> {
    const plan = { uid: MODEL, namespace: 'city', name: 'traffic', storageUri: MODEL_URI, digest: '' }
    const columns = ['first', 'second', 'third', 'fourth'].map((name) => ({ name }))
    const data = this.settings.trees ? JSON.stringify({ columns }) : ''
    const applied = { ...plan, servingNodes: ['edge-a'], data }
    await applyModel(this.clients.control, applied, operatorToken)
    await expect.poll(async () => (await this.model()).phase).toBe(ModelState_Phase.READY)
  }
}
