// Simulates one FederatedRound, including the setup and teardown of the hub, operator and devices.
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import type { Logger } from 'pino'
import type { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import type { EvaluationStatus } from '#crds/federated-round/results.ts'
import { publishesModel } from '#crds/federated-round/spec-access.ts'
import type { Kernels } from '#kernels/kernels.ts'
import type { ModelCompiler } from '#federation/coordinator/compiler.ts'
import { findNewestResults } from '#federation/coordinator/summary/finished-rounds.ts'
import type { Cryptography } from '#federation/privacy/masking/cryptography.ts'
import type { Protection } from '#federation/privacy/settings.ts'
import {
  findUnreachableEpsilon,
  getSpecMasking,
  resolveProtection,
} from '#federation/privacy/settings-from-spec.ts'
import type { SkipCounts } from '#federation/wire/reports/data-report.ts'
import { getDataNeedingSurvey } from '#training/data/learned-scales.ts'
import type { CampaignFolder, Manifest } from '#local/folder/campaign-folder.ts'
import { getClassNames } from '#local/folder/campaign-model.ts'
import { createLocalKubeClient } from '#local/kube/client.ts'
import { ObjectStore } from '#local/kube/store.ts'
import { isWithheld } from '#local/withheld.ts'
import { serializeDataSpec } from '#operator/edge-model/data-spec.ts'
import { toEvaluationStatus } from '#operator/federated-round/status/evaluation.ts'
import type { Event } from '#operator/kube/resources.ts'
import { deviceProfiles, edgeModels, federatedRounds } from '#operator/runtime/custom-resources.ts'
import type { FederatedRoundResource } from '#operator/runtime/custom-resources.ts'
import type { AnomalyRates } from '../anomalies.ts'
import type { TestSet } from '../test-set.ts'
import { EventQueue } from './event-queue.ts'
import { SimulationRun, type FinishedRound } from './simulation-run.ts'
import type { TrainerPool } from './trainer-pool.ts'
import { DeviceReports, type DeviceWarning } from './device-reports.ts'
import { buildModel, createTestEvaluator, rateModel, type TestEvaluator } from './merged-model.ts'
import { Device, type DeviceParts, type DeviceContext } from './device.ts'
import { EventList } from './kube-events.ts'
import { type HubParts, openHub, type SimulatedHub } from './hub.ts'
import { getNodesAt } from './nodes.ts'
import { createObserver, type Observation } from './observer.ts'
import { SimulatedOperator } from './operator.ts'
import { PlanningLog, type PlanningSummary } from './pauses.ts'
import { SimulatedSecrets } from './secrets.ts'
import { SKIPPED_CRYPTOGRAPHY } from './skipped-cryptography.ts'
import { deriveUid } from './uid.ts'
import { getQuantization } from '../model-bytes.ts'

export interface RunPlan {
  readonly round: Manifest<FederatedRoundSpec>
  /** Absent for a Statistics task, like `modelBytes`. */
  readonly model?: Manifest<EdgeModelSpec>
  readonly modelBytes?: Uint8Array
  /** Whether an earlier campaign trained `modelBytes`. If so, its inputs are already scaled, so no survey runs. */
  readonly isTrained?: boolean
  /** Used to rate anomaly scores, and to warn if an optional test set does not fit the model. `pool` evaluates it. */
  readonly test?: TestSet | undefined
  readonly campaign: Pick<CampaignFolder, 'profiles' | 'nodes'>
  readonly seed: number
  /** The virtual time at which the campaign is created. */
  readonly startTime?: string | undefined
  readonly devices: readonly DeviceParts[]
  /** The names of the devices that only evaluate. */
  readonly evaluators: ReadonlySet<string>
  readonly pool: TrainerPool
  readonly compiler: ModelCompiler
  readonly kernels: Kernels
  /** Must be empty. */
  readonly directory: string
  readonly log: Logger
  readonly onRound: (round: FinishedRound) => void
  /** Receives each new state of the running campaign. */
  readonly onObservation?: ((observation: Observation) => void) | undefined
  /** Receives the last state, also if the campaign is interrupted. */
  readonly onEnd?: RunPlan['onObservation']
  readonly onMerge?: HubParts['onMerge']
  readonly onWarning?: ((warning: string) => void) | undefined
  /** Whether the result includes the model that the campaign would publish. */
  readonly buildsModel?: boolean | undefined
  /** Defaults to SKIPPED_CRYPTOGRAPHY. Tests pass the real cryptography, to show that the results are the same. */
  readonly cryptography?: Cryptography | undefined
  readonly signal: AbortSignal
}

export interface RunResult {
  readonly name: string
  readonly round: FederatedRoundResource
  readonly endedMs: number
  readonly rounds: readonly FinishedRound[]
  readonly events: readonly Event[]
  /** Devices that failed in any round. */
  readonly failures: readonly DeviceWarning[]
  /** The devices' warnings about their data. */
  readonly notes: readonly DeviceWarning[]
  /** What the devices skipped, summed. */
  readonly skipped?: SkipCounts | undefined
  /** With a Rows guarantee: the unclipped gradient norms of random samples, from all devices and rounds. */
  readonly gradientNorms?: readonly number[]
  /** The samples of the largest device, including its held-out ones. */
  readonly mostSamples?: number
  readonly planning?: PlanningSummary | undefined
  /** Whether the rounds' test metrics, except those of the final one, are from a draw of the test set. */
  readonly hasTestDraw?: boolean
  /** Absent unless the campaign completed. */
  readonly final?: FinalResult | undefined
  /** Set if a refit followed the campaign. */
  readonly refit?: RunResult | undefined
}

/** The round that the campaign would publish: the last finite one, or with `publish: BestRound` the best. */
export interface FinalResult extends FinishedRound {
  readonly testStatus: EvaluationStatus | undefined
  /** Set if an autoencoder was trained and there is a test set. */
  readonly anomalies?: AnomalyRates | undefined
  /** Set if the plan asks for it and the campaign trains. */
  readonly model?: Uint8Array
}

const DEFAULT_START_TIME = '2000-01-01T00:00:00Z'
/** How many upcoming events each thread computes in advance. */
const LOOKAHEAD_PER_THREAD = 4
/** Determines only the virtual duration of an Evaluation task without `training`. */
const DEFAULT_BATCH_SIZE = 32

export async function simulateCampaign(plan: RunPlan): Promise<RunResult> {
  const { round, seed, directory, modelBytes: model, compiler, kernels, log: logger } = plan
  const { cryptography = SKIPPED_CRYPTOGRAPHY } = plan
  const eventQueue = new EventQueue(Date.parse(plan.startTime ?? DEFAULT_START_TIME))
  const store = new ObjectStore({ clock: eventQueue, newUid: (type, ref) => deriveUid(seed, type, ref) })
  await createObjects(store, plan)
  const uid = deriveUid(seed, federatedRounds, round.metadata)
  const data = plan.model ? serializeDataSpec(plan.model.spec) : ''
  const unlearnt = plan.isTrained ? undefined : getDataNeedingSurvey(data)
  const quantization = plan.buildsModel && model ? getQuantization(model, plan.model) : undefined
  const secrets = new SimulatedSecrets(uid)
  const tools = { compiler, kernels, clock: eventQueue, logger, createNoiseKey: secrets.createNoiseKey }
  const hub = await openHub({
    directory,
    model,
    data,
    unlearnt,
    quantization,
    uid,
    onMerge: plan.onMerge,
    cryptography,
    ...tools,
  })
  try {
    const evaluate = createTestEvaluator(hub, plan.pool, getMismatchHandler(plan))
    const world = { eventQueue, store, hub, uid, evaluate, secrets, cryptography }
    const result = await runToCompletion(plan, world)
    const final = await buildFinalResult(plan, world, result)
    const rounds = result.rounds.map((each) =>
      each.round === final?.round ? { ...each, test: final.test } : each,
    )
    return { ...result, rounds, final, hasTestDraw: plan.pool.hasTestDraw }
  } finally {
    await hub.close()
  }
}

function getMismatchHandler({ test, round, onWarning }: RunPlan): ((message: string) => void) | undefined {
  const name = test?.optionalName
  if (name === undefined) return undefined
  return (message) => onWarning?.(`${name}: not used for ${round.metadata.name}: ${message}`)
}

interface World {
  readonly eventQueue: EventQueue
  readonly store: ObjectStore
  readonly hub: SimulatedHub
  readonly uid: string
  readonly evaluate: TestEvaluator
  readonly secrets: SimulatedSecrets
  readonly cryptography: Cryptography
}

async function runToCompletion(
  plan: RunPlan,
  { eventQueue, store, hub, uid, evaluate, secrets, cryptography }: World,
): Promise<RunResult> {
  const { round, campaign, pool, signal, onObservation, onEnd } = plan
  const { name, namespace = '' } = round.metadata
  const now = (): number => eventQueue.now()
  const events = new EventList(uid, now)
  const absences = new Map(plan.devices.map((device) => [device.name, device.absences]))
  const operator = new SimulatedOperator({
    store,
    hub: hub.client,
    clock: eventQueue,
    round: { namespace, name },
    nodes: () => getNodesAt(campaign.nodes, absences, eventQueue.now()),
    onEvent: (event) => events.add(event),
    secrets: getSpecMasking(round.spec) && secrets,
  })
  const traffic = { sentBytes: 0, fetchedBytes: 0, dropped: 0 }
  const reports = new DeviceReports()
  const stateFolder = join(plan.directory, 'devices')
  const updateFolder = join(plan.directory, 'updates')
  for (const folder of [stateFolder, updateFolder]) await mkdir(folder, { recursive: true })
  const devices = createDevices(plan, {
    eventQueue,
    pool,
    uid,
    traffic,
    reports,
    secrets,
    cryptography,
    protection: round.spec.privacy && findAnnounced(round.spec),
    announced: findAnnounced(round.spec),
    blobs: hub.blobs,
    ledger: hub.ledger,
    stateFolder,
    updateFolder,
    batchSize: round.spec.training?.batchSize ?? DEFAULT_BATCH_SIZE,
    destination: () => ({ campaign: hub.campaign(), kernels: plan.kernels, clock: eventQueue }),
    onChange: (device) => run.settle(device),
  })
  const rounds: FinishedRound[] = []
  const onRound = (finished: FinishedRound): void => {
    rounds.push(finished)
    plan.onRound(finished)
  }
  const world = { eventQueue, store, hub, operator, devices, absences, traffic, cryptography }
  const classNames = plan.model && getClassNames(plan.model.spec)
  const [observe, observeEnd] = [onObservation, onEnd].map(
    (listener) => listener && createObserver({ ...world, events, rounds, classNames, now }, listener),
  )
  let latest: FederatedRoundResource | undefined
  const log = new PlanningLog(now)
  const run: SimulationRun = new SimulationRun({
    ...world,
    lookahead: LOOKAHEAD_PER_THREAD * pool.threads,
    evaluateOnTestSet: async (parameters, round) => (await evaluate({ parameters, round }, 'Draw'))?.metrics,
    onRound,
    onStatus: async (resource) => {
      latest = resource
      log.add(resource)
      await observe?.(resource)
    },
    signal,
  })
  const ended = await run.run().finally(() => latest && observeEnd?.(latest))
  return {
    name,
    round: ended,
    endedMs: eventQueue.now(),
    rounds,
    events: events.all(),
    failures: reports.listFailures(),
    notes: reports.listNotes(),
    skipped: reports.sumSkipped(),
    gradientNorms: reports.gradientNorms,
    mostSamples: countMostSamples(plan),
    planning: log.summarize(),
  }
}

const countMostSamples = ({ devices, evaluators }: RunPlan): number =>
  devices.reduce((most, { name, rows }) => (evaluators.has(name) ? most : Math.max(most, rows)), 0)

function createDevices({ devices, evaluators }: RunPlan, context: DeviceContext): Map<string, Device> {
  const ofEvaluator = { ...context, isEvaluator: true, protection: undefined, announced: undefined }
  return new Map(
    devices.map((parts) => [
      parts.name,
      new Device(parts, evaluators.has(parts.name) ? ofEvaluator : context),
    ]),
  )
}

/** The operator fails a campaign whose epsilon is unreachable before any device works. */
function findAnnounced(spec: FederatedRoundSpec): Protection | undefined {
  const isAnnounced = spec.privacy ?? getSpecMasking(spec)
  return isAnnounced && findUnreachableEpsilon(spec) === undefined ? resolveProtection(spec) : undefined
}

async function buildFinalResult(
  plan: RunPlan,
  { hub, evaluate }: World,
  { round: { spec, status }, rounds }: RunResult,
): Promise<FinalResult | undefined> {
  const campaign = hub.campaign()
  const lastFinite = campaign && findNewestResults(campaign)?.divergence?.lastFinite
  const chosen = status?.publishedRound ?? lastFinite?.round
  const final = rounds.find(({ round }) => round === chosen) ?? rounds.at(-1)
  if (!final || status?.phase !== 'Completed') return undefined
  const { round } = final
  const test = await evaluate(final, 'All')
  const testStatus =
    test &&
    toEvaluationStatus({ ...test, round, evaluations: 1 }, plan.model && getClassNames(plan.model.spec))
  const products =
    publishesModel(spec) && !isWithheld({ status })
      ? await buildProducts({ ...plan, test: test && plan.test }, hub, round)
      : {}
  return { ...final, test: test?.metrics, testStatus, ...products }
}

async function buildProducts(
  { model, test, buildsModel, compiler, signal }: RunPlan,
  hub: SimulatedHub,
  round: number,
): Promise<Pick<FinalResult, 'model' | 'anomalies'>> {
  const rated = model?.spec.outputs?.[0]?.reconstruct ? test?.table : undefined
  if (!buildsModel && !rated) return {}
  // Only a campaign with privacy leaves a form unevaluated here, and such a form could not carry the notice.
  const plan = { ...model?.spec.quantization, offerUnevaluated: false }
  const bytes = await buildModel(hub, { round, plan }, compiler, signal)
  return { model: bytes, anomalies: rated && (await rateModel(hub, bytes, rated, test?.anomalies)) }
}

async function createObjects(store: ObjectStore, { campaign, model, round }: RunPlan): Promise<void> {
  const client = createLocalKubeClient(store)
  for (const profile of campaign.profiles) await client.create(deviceProfiles, profile)
  if (model) await client.create(edgeModels, model)
  await client.create(federatedRounds, round)
}
