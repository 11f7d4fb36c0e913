// Starts a local campaign. The hub and operator run in this process; training pods, agents and collectors are child processes.
import { mkdir } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import type { Logger } from 'pino'
import { Registry } from 'prom-client'
import { buildAgentPod } from '#local/agent-pod.ts'
import { listLiveSensors } from '#local/collectors/connections.ts'
import { runDaemonSets, type CollectorOptions } from '#local/collectors/daemon-sets.ts'
import { startControlPlane, type ControlPlane, type ControlPlaneOptions } from '#local/control-plane.ts'
import { linkDatasets } from '#local/device-data.ts'
import type { CampaignFolder } from '#local/folder/campaign-folder.ts'
import { DATA_DIR } from '#local/folder/manifests.ts'
import { isServedBy } from '#local/folder/nodes.ts'
import { findFreePorts } from '#local/free-ports.ts'
import { MergeLog } from '#local/merge-log.ts'
import { getDiskDir, LocalNodes } from '#local/pods/nodes.ts'
import { LocalTrainers, type LocalTrainersOptions, type TrainerRecord } from '#local/pods/trainers.ts'
import { toDataProfile } from '#operator/runtime/views.ts'
import type { Fetch } from '#federation/storage/http/client.ts'
import type { Clock } from '#lib/clock.ts'
import type { KubeClient } from '#operator/kube/api.ts'
import { configMaps, nodes, pods, type Node } from '#operator/kube/resources.ts'
import type { Random } from '#operator/kube/types.ts'
import {
  deviceProfiles,
  edgeModels,
  federatedRounds,
  privacyBudgets,
} from '#operator/runtime/custom-resources.ts'
import { matchesSelector } from '#operator/runtime/selector.ts'
import { formatTimestamp } from '#operator/runtime/conditions.ts'

export interface LocalRuntime {
  readonly clock: Clock
  readonly random: Random
  readonly log: Logger
  readonly fetch: Fetch
  /** Entry module of every child process. */
  readonly entry: URL
  /** Executable and arguments of the edge program. */
  readonly program: readonly string[]
  readonly environment: Readonly<Record<string, string>>
  /** The user's whole environment, which only trainers and the folder's programs inherit. */
  readonly userEnvironment: LocalTrainersOptions['environment']
}

export interface LocalCampaign extends Pick<
  ControlPlane,
  'client' | 'caches' | 'details' | 'twinsUrl' | 'readRecord'
> {
  /** Base URL of the agent of each node that serves a model and is not stopped, by node name. */
  readonly agents: ReadonlyMap<string, string>
  /** For each device, the data set paths that match no file. */
  readonly missing: ReadonlyMap<string, readonly string[]>
  /** Public key (PEM) that verifies published models. */
  readonly signingPublicKey: string
  readonly power: Pick<LocalNodes, 'isOff' | 'switchOff' | 'switchOn'>
  readonly merges: Pick<MergeLog, 'get'>
  listTrainers(): readonly TrainerRecord[]
  stop(): Promise<void>
}

/** What a run needs to collect readings. */
export interface LiveSetup extends Pick<ControlPlaneOptions, 'twinsApi'> {
  readonly collectors: CollectorOptions
  readonly collectorNodes: ReadonlySet<string>
  /** The campaigns that are created with `suspend`. */
  readonly suspended: ReadonlySet<CampaignFolder['rounds'][number]>
  /** Called when the devices' data is on their disks, before any process starts. */
  readonly afterLinking: () => Promise<void>
}

interface Extras {
  /** Without it, no container trainer starts. */
  readonly trainers?: LocalTrainersOptions | undefined
  /** Without it, no collector starts. */
  readonly live?: LiveSetup | undefined
}

/** `root` is a new directory for the campaign's state. */
export async function startLocalCampaign(
  folder: CampaignFolder,
  root: string,
  runtime: LocalRuntime,
  { trainers: trainerOptions, live }: Extras = {},
): Promise<LocalCampaign> {
  const devices = join(root, 'devices')
  const missing = await linkAllDatasets(folder, devices, live)
  await live?.afterLinking()
  const { clock, random, log, entry, program, environment } = runtime
  const shared = { clock, random, log }
  const merges = new MergeLog()
  const plane = await startControlPlane({
    ...shared,
    compilerEntry: entry,
    registry: new Registry(),
    directory: join(root, 'hub'),
    downloads: folder.downloads,
    allowedTrainers: trainerOptions && 'All',
    twinsApi: live?.twinsApi,
    onMerge: merges.add,
  })
  const { client, issuer, metrics, caches, details, twinsUrl } = plane
  const trainers = trainerOptions && new LocalTrainers(trainerOptions)
  const power = new LocalNodes({
    ...shared,
    client,
    issuer,
    metrics,
    root: devices,
    program,
    environment,
    trainers,
  })
  let stopDaemonSets: (() => Promise<void>) | undefined
  const stop = async (): Promise<void> => {
    // Stop the controllers first, or they would recreate the pods.
    await stopDaemonSets?.()
    await plane.stopOperator()
    await power.stop()
    trainers?.close()
    await plane.stopHub()
  }
  try {
    const agentPorts = await createNodes(folder, plane, { now: clock.now(), live })
    stopDaemonSets = live && runDaemonSets({ ...live.collectors, client, caches, agentPorts, log })
    await applyManifests(folder, client, live)
    return {
      client,
      caches,
      details,
      twinsUrl,
      readRecord: plane.readRecord,
      missing,
      merges,
      power,
      stop,
      signingPublicKey: plane.agents.signingPublicKey,
      listTrainers: () => trainers?.records ?? [],
      get agents() {
        return listAgents(folder, agentPorts, power)
      },
    }
  } catch (error) {
    await stop()
    throw error
  }
}

function listAgents(
  folder: CampaignFolder,
  ports: ReadonlyMap<string, number>,
  power: LocalNodes,
): Map<string, string> {
  const names = folder.nodes.filter((node) => isServing(folder, node)).map(({ metadata }) => metadata.name)
  return new Map(
    names
      .filter((name) => !power.isOff(name))
      .map((name) => [name, `http://127.0.0.1:${ports.get(name) ?? 0}`]),
  )
}

const isServing = ({ models }: CampaignFolder, node: Node): boolean =>
  models.some((model) => isServedBy(model, node))

async function linkAllDatasets(
  { nodes: all, data, profiles }: CampaignFolder,
  root: string,
  live: LiveSetup | undefined,
): Promise<Map<string, readonly string[]>> {
  const collected = new Set(live && profiles.flatMap((profile) => listCollectedPaths(profile, live)))
  const missing = new Map<string, readonly string[]>()
  for (const { metadata } of all) {
    const { name, labels = {} } = metadata
    await mkdir(getDiskDir(root, name), { recursive: true })
    const dataDir = data.get(name)
    const datasets = profiles
      .filter(({ spec }) => matchesSelector(spec.nodeSelector, labels))
      .flatMap((profile) => toDataProfile(profile).spec.datasets)
    const unlinked = dataDir === undefined ? [] : linkDatasets(getDiskDir(root, name), dataDir, datasets)
    const missingPaths = unlinked.filter((path) => !collected.has(path))
    if (missingPaths.length > 0) missing.set(name, missingPaths)
  }
  return missing
}

function listCollectedPaths(
  profile: CampaignFolder['profiles'][number],
  { collectors }: LiveSetup,
): string[] {
  const sensors = listLiveSensors(profile.spec, collectors.connect).map(({ name }) => name)
  const names = profile.spec.datasets
    .filter(({ sensor = '' }) => sensors.includes(sensor))
    .map(({ name }) => name)
  return toDataProfile(profile).spec.datasets.flatMap(({ name, hostPath }) =>
    names.includes(name) ? [hostPath] : [],
  )
}

/** Returns each agent's port. Agents come before the models, because an EdgeModel without agents emits a warning. */
async function createNodes(
  folder: CampaignFolder,
  { client, agents: settings }: ControlPlane,
  { now, live }: { now: number; live: LiveSetup | undefined },
): Promise<Map<string, number>> {
  const lastTransitionTime = formatTimestamp(now)
  const status = { conditions: [{ type: 'Ready', status: 'True' as const, lastTransitionTime }] }
  for (const node of folder.nodes) await client.create(nodes, { ...node, status })
  // Only agents report the charge.
  const needsCharge = folder.rounds.some(({ spec }) => spec.participants.minCharge !== undefined)
  const withAgent = folder.nodes.filter(
    (node) => needsCharge || isServing(folder, node) || live?.collectorNodes.has(node.metadata.name),
  )
  const free = await findFreePorts(withAgent.length)
  const ports = new Map(withAgent.map(({ metadata }, index) => [metadata.name, free[index] ?? 0]))
  for (const [node, port] of ports) {
    const powerSupplyDir = resolve(folder.path, DATA_DIR, node, 'power_supply')
    await client.create(pods, buildAgentPod({ node, port, powerSupplyDir }, settings))
  }
  return ports
}

async function applyManifests(
  folder: CampaignFolder,
  client: KubeClient,
  live: LiveSetup | undefined,
): Promise<void> {
  for (const map of folder.configMaps) await client.apply(configMaps, map)
  // A collector's configuration includes its models, and it restarts if they come later.
  for (const model of folder.models) await client.apply(edgeModels, model)
  for (const profile of folder.profiles) await client.apply(deviceProfiles, profile)
  for (const budget of folder.budgets) await client.apply(privacyBudgets, budget)
  for (const round of folder.rounds) {
    const spec = { ...round.spec, ...(live?.suspended.has(round) && { suspend: true }) }
    await client.apply(federatedRounds, { ...round, spec })
  }
}
