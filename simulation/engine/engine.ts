// Simulates one FederatedRound, including the setup and teardown of the hub, operator and devices.
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import type { Logger } from 'pino'
import type { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import type { Kernels } from '#kernels/kernels.ts'
import type { ModelCompiler } from '#federation/coordinator/compiler.ts'
import { getDataNeedingSurvey } from '#training/data/learned-scales.ts'
import type { CampaignFolder, Manifest } from '#local/folder/campaign-folder.ts'
import { createLocalKubeClient } from '#local/kube/client.ts'
import { ObjectStore } from '#local/kube/store.ts'
import { serializeDataSpec } from '#operator/edge-model/data-spec.ts'
import type { Event } from '#operator/kube/resources.ts'
import { deviceProfiles, edgeModels, federatedRounds } from '#operator/runtime/custom-resources.ts'
import type { FederatedRoundResource } from '#operator/runtime/custom-resources.ts'
import { EventQueue } from './event-queue.ts'
import { SimulationRun, type FinishedRound } from './simulation-run.ts'
import type { TrainerPool } from './trainer-pool.ts'
import { getGraphFiles } from './device-jobs.ts'
import { Device, type DeviceParts, type DeviceContext } from './device.ts'
import { EventList } from './kube-events.ts'
import { openHub, type SimulatedHub } from './hub.ts'
import { getNodesAt } from './nodes.ts'
import { SimulatedOperator } from './operator.ts'
import { deriveUid } from './uid.ts'

export interface RunPlan {
  readonly round: Manifest<FederatedRoundSpec>
  readonly model: Manifest<EdgeModelSpec>
  readonly modelBytes: Uint8Array
  readonly campaign: Pick<CampaignFolder, 'profiles' | 'nodes'>
  readonly seed: number
  readonly devices: readonly DeviceParts[]
  readonly pool: TrainerPool
  readonly compiler: ModelCompiler
  readonly kernels: Kernels
  /** Must be empty. */
  readonly directory: string
  readonly log: Logger
  readonly onRound: (round: FinishedRound) => void
  readonly signal: AbortSignal
}

export interface RunResult {
  readonly name: string
  readonly round: FederatedRoundResource
  readonly endedMs: number
  readonly rounds: readonly FinishedRound[]
  readonly events: readonly Event[]
}

/** Virtual start time of every campaign. */
const START_TIME_MS = Date.parse('2000-01-01T00:00:00Z')
/** How many upcoming events each thread computes in advance. */
const LOOKAHEAD_PER_THREAD = 4

export async function simulateCampaign(plan: RunPlan): Promise<RunResult> {
  const { round, seed, directory, modelBytes: model, compiler, kernels, log: logger } = plan
  const eventQueue = new EventQueue(START_TIME_MS)
  const store = new ObjectStore({ clock: eventQueue, newUid: (type, ref) => deriveUid(seed, type, ref) })
  await createObjects(store, plan)
  const uid = deriveUid(seed, federatedRounds, round.metadata)
  const unlearnt = getDataNeedingSurvey(serializeDataSpec(plan.model.spec))
  const hub = await openHub({ directory, model, unlearnt, uid, compiler, kernels, clock: eventQueue, logger })
  try {
    return await runToCompletion(plan, { eventQueue, store, hub, uid })
  } finally {
    await hub.close()
  }
}

interface World {
  readonly eventQueue: EventQueue
  readonly store: ObjectStore
  readonly hub: SimulatedHub
  readonly uid: string
}

async function runToCompletion(plan: RunPlan, { eventQueue, store, hub, uid }: World): Promise<RunResult> {
  const { round, campaign, pool, signal } = plan
  const { name, namespace = '' } = round.metadata
  const events = new EventList(uid, () => eventQueue.now())
  const absences = new Map(plan.devices.map((device) => [device.name, device.absences]))
  const operator = new SimulatedOperator({
    store,
    hub: hub.client,
    clock: eventQueue,
    round: { namespace, name },
    nodes: () => getNodesAt(campaign.nodes, absences, eventQueue.now()),
    onEvent: (event) => events.add(event),
  })
  const traffic = { sentBytes: 0, fetchedBytes: 0, dropped: 0 }
  const deviceContext: DeviceContext = {
    eventQueue,
    pool,
    uid,
    traffic,
    blobs: hub.blobs,
    ...(await createDeviceDirs(plan.directory)),
    batchSize: round.spec.training.batchSize,
    destination: () => ({ campaign: hub.campaign(), kernels: plan.kernels, clock: eventQueue }),
    onChange: (device) => run.settle(device),
  }
  const devices = new Map(plan.devices.map((parts) => [parts.name, new Device(parts, deviceContext)]))
  const rounds: FinishedRound[] = []
  const onRound = (finished: FinishedRound): void => {
    rounds.push(finished)
    plan.onRound(finished)
  }
  const evaluateOnTestSet = async (digest: string): Promise<FinishedRound['test']> => {
    const graphs = hub.campaign()?.start?.graphs
    return (
      graphs &&
      pool.evaluateOnTestSet({ graphs: getGraphFiles(graphs, hub.blobs), parameters: hub.blobs.path(digest) })
    )
  }
  const lookahead = LOOKAHEAD_PER_THREAD * pool.threads
  const world = { eventQueue, store, hub, operator, devices, absences, traffic }
  const run: SimulationRun = new SimulationRun({ ...world, lookahead, evaluateOnTestSet, onRound, signal })
  const ended = await run.run()
  return { name, round: ended, endedMs: eventQueue.now(), rounds, events: events.all() }
}

async function createDeviceDirs(
  directory: string,
): Promise<Pick<DeviceContext, 'stateFolder' | 'updateFolder'>> {
  const folders = { stateFolder: join(directory, 'devices'), updateFolder: join(directory, 'updates') }
  for (const folder of Object.values(folders)) await mkdir(folder, { recursive: true })
  return folders
}

async function createObjects(store: ObjectStore, { campaign, model, round }: RunPlan): Promise<void> {
  const client = createLocalKubeClient(store)
  for (const profile of campaign.profiles) await client.create(deviceProfiles, profile)
  await client.create(edgeModels, model)
  // Disable publishing, because a simulation has no agents.
  await client.create(federatedRounds, { ...round, spec: { ...round.spec, publish: 'Never' } })
}
