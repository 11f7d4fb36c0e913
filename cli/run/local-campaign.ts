// Starts a local campaign. The hub and operator run in this process; training pods, agents and collectors are child processes.
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import type { Logger } from 'pino'
import { Registry } from 'prom-client'
import { LocalAgents, needsAgentsEarly } from '#local/agents.ts'
import { listLiveSensors } from '#local/collectors/connections.ts'
import { runDaemonSets, type CollectorOptions } from '#local/collectors/daemon-sets.ts'
import { startControlPlane, type ControlPlane, type ControlPlaneOptions } from '#local/control-plane.ts'
import { linkDatasets } from '#local/device-data.ts'
import type { CampaignFolder } from '#local/folder/campaign-folder.ts'
import { isTestDevice, linkTestData } from '#local/folder/test-set.ts'
import { runsUserCode } from '#local/folder/trainers.ts'
import { getEvaluators } from '#simulation/candidates.ts'
import { MergeLog } from '#local/merge-log.ts'
import { getDiskDir, LocalNodes } from '#local/pods/nodes.ts'
import { LocalTrainers, type LocalTrainersOptions, type TrainerRecord } from '#local/pods/trainers.ts'
import { toDataProfile } from '#operator/runtime/views.ts'
import type { Fetch } from '#federation/storage/http/client.ts'
import type { Clock } from '#util/clock.ts'
import type { KubeClient } from '#operator/kube/api.ts'
import { configMaps, nodes } from '#operator/kube/resources.ts'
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
  /** False while the agents wait for a campaign to complete. */
  readonly hasStartedAgents: boolean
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
  /** Start the agents only when a campaign has completed, unless the folder needs them earlier. */
  readonly defersAgents?: boolean | undefined
}

/** `root` is a new directory for the campaign's state. */
export async function startLocalCampaign(
  folder: CampaignFolder,
  root: string,
  runtime: LocalRuntime,
  { trainers: trainerOptions, live, defersAgents = false }: Extras = {},
): Promise<LocalCampaign> {
  const devices = join(root, 'devices')
  const missing = await linkAllDatasets(folder, devices, live)
  linkTestDevice(folder, devices)
  await live?.afterLinking()
  const { clock, random, log, entry, program, environment } = runtime
  const shared = { clock, random, log }
  const merges = new MergeLog(join(root, 'hub'))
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
  const agents = new LocalAgents(folder, plane, live?.collectorNodes)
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
    await createNodes(folder, client, clock.now())
    // Collectors query the agents from the start.
    if (defersAgents && !live && !needsAgentsEarly(folder)) agents.startAfterCampaign(log)
    else await agents.start()
    const agentPorts = agents.ports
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
        return agents.listAddresses((node) => !power.isOff(node))
      },
      get hasStartedAgents() {
        return agents.ports.size > 0
      },
    }
  } catch (error) {
    await stop()
    throw error
  }
}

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

function linkTestDevice(folder: CampaignFolder, root: string): void {
  for (const round of folder.rounds)
    for (const { node, dataset } of getEvaluators(folder, round).values())
      if (isTestDevice(node))
        linkTestData(getDiskDir(root, node.name), folder.path, dataset, !runsUserCode(round))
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

async function createNodes(folder: CampaignFolder, client: KubeClient, now: number): Promise<void> {
  const lastTransitionTime = formatTimestamp(now)
  const status = { conditions: [{ type: 'Ready', status: 'True' as const, lastTransitionTime }] }
  for (const node of folder.nodes) await client.create(nodes, { ...node, status })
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
