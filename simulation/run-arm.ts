// Sets up the hub, operator and devices for one FederatedRound, runs the simulation and tears it down.
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import type { Logger } from 'pino'
import type { EdgeModelSpec } from '#crds/edge-model.ts'
import type { FederatedRoundSpec } from '#crds/federated-round.ts'
import type { Kernels } from '#kernels/kernels.ts'
import type { ModelCompiler } from '#federation/coordinator/compiler.ts'
import { unlearntIn } from '#training/data/learnt-scales.ts'
import type { CampaignFolder, Manifest } from '#local/folder/campaign-folder.ts'
import { createLocalKubeClient } from '#local/kube/client.ts'
import { ObjectStore } from '#local/kube/store.ts'
import { dataOf } from '#operator/edge-model/data.ts'
import type { Event } from '#operator/kube/resources.ts'
import { deviceProfiles, edgeModels, federatedRounds } from '#operator/resources.ts'
import type { FederatedRoundResource } from '#operator/resources.ts'
import { Agenda } from './agenda.ts'
import { Arm, type FinishedRound } from './arm.ts'
import type { Crew } from './crew.ts'
import { graphFiles } from './device-work.ts'
import { Device, type DeviceParts, type Surroundings } from './device.ts'
import { EventList } from './event-list.ts'
import { openHub, type SimulatedHub } from './hub.ts'
import { nodesNow } from './nodes.ts'
import { SimulatedOperator } from './operator.ts'
import { uidOf } from './uid.ts'

export interface ArmPlan {
  readonly round: Manifest<FederatedRoundSpec>
  readonly model: Manifest<EdgeModelSpec>
  readonly modelBytes: Uint8Array
  readonly campaign: CampaignFolder
  readonly seed: number
  readonly devices: readonly DeviceParts[]
  readonly crew: Crew
  readonly compiler: ModelCompiler
  readonly kernels: Kernels
  /** Must be empty. */
  readonly directory: string
  readonly log: Logger
  readonly onRound: (round: FinishedRound) => void
  readonly signal: AbortSignal
}

export interface ArmOutcome {
  readonly name: string
  /** The FederatedRound in its final state. */
  readonly round: FederatedRoundResource
  readonly endedMs: number
  readonly rounds: readonly FinishedRound[]
  readonly events: readonly Event[]
}

/** Virtual start time of every campaign. */
const BEGINNING_MS = Date.parse('2000-01-01T00:00:00Z')
/** Number of upcoming events per thread whose computation is started early. */
const AHEAD = 4

export async function runArm(plan: ArmPlan): Promise<ArmOutcome> {
  const { round, seed, directory, modelBytes: model, compiler, kernels, log: logger } = plan
  const agenda = new Agenda(BEGINNING_MS)
  const store = new ObjectStore({ clock: agenda, newUid: (type, ref) => uidOf(seed, type, ref) })
  await makeObjects(store, plan)
  const uid = uidOf(seed, federatedRounds, round.metadata)
  const unlearnt = unlearntIn(dataOf(plan.model.spec))
  const hub = await openHub({ directory, model, unlearnt, uid, compiler, kernels, clock: agenda, logger })
  try {
    return await follow(plan, { agenda, store, hub, uid })
  } finally {
    await hub.close()
  }
}

interface World {
  readonly agenda: Agenda
  readonly store: ObjectStore
  readonly hub: SimulatedHub
  readonly uid: string
}

async function follow(plan: ArmPlan, { agenda, store, hub, uid }: World): Promise<ArmOutcome> {
  const { round, campaign, crew, signal } = plan
  const { name, namespace = '' } = round.metadata
  const events = new EventList(uid, () => agenda.now())
  const absences = new Map(plan.devices.map((device) => [device.name, device.absences]))
  const operator = new SimulatedOperator({
    store,
    hub: hub.client,
    clock: agenda,
    round: { namespace, name },
    nodes: () => nodesNow(campaign.nodes, absences, agenda.now()),
    onEvent: (event) => events.add(event),
  })
  const traffic = { sentBytes: 0, fetchedBytes: 0, dropped: 0 }
  const surroundings: Surroundings = {
    agenda,
    crew,
    uid,
    traffic,
    blobs: hub.blobs,
    ...(await foldersIn(plan.directory)),
    batchSize: round.spec.training.batchSize,
    destination: () => ({ campaign: hub.campaign(), kernels: plan.kernels, clock: agenda }),
    changed: (device) => arm.settle(device),
  }
  const devices = new Map(plan.devices.map((parts) => [parts.name, new Device(parts, surroundings)]))
  const rounds: FinishedRound[] = []
  const onRound = (finished: FinishedRound): void => {
    rounds.push(finished)
    plan.onRound(finished)
  }
  const judge = async (digest: string): Promise<FinishedRound['test']> => {
    const graphs = hub.campaign()?.start?.graphs
    return graphs && crew.judge({ graphs: graphFiles(graphs, hub.blobs), parameters: hub.blobs.path(digest) })
  }
  const ahead = AHEAD * crew.threads
  const world = { agenda, store, hub, operator, devices, absences, traffic }
  const arm: Arm = new Arm({ ...world, ahead, judge, onRound, signal })
  const ended = await arm.run()
  return { name, round: ended, endedMs: agenda.now(), rounds, events: events.all() }
}

async function foldersIn(directory: string): Promise<Pick<Surroundings, 'stateFolder' | 'updateFolder'>> {
  const folders = { stateFolder: join(directory, 'devices'), updateFolder: join(directory, 'updates') }
  for (const folder of Object.values(folders)) await mkdir(folder, { recursive: true })
  return folders
}

async function makeObjects(store: ObjectStore, { campaign, model, round }: ArmPlan): Promise<void> {
  const client = createLocalKubeClient(store)
  for (const profile of campaign.profiles) await client.create(deviceProfiles, profile)
  await client.create(edgeModels, model)
  // Disable publishing, because a simulation has no agents.
  await client.create(federatedRounds, { ...round, spec: { ...round.spec, publish: 'Never' } })
}
