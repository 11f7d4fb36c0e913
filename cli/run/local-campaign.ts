// Starts a local campaign. The hub and operator run in this process; training pods and agents are child processes.
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import type { Logger } from 'pino'
import { Registry } from 'prom-client'
import { buildAgentPod } from '#local/agent-pod.ts'
import { startControlPlane, type ControlPlane } from '#local/control-plane.ts'
import { linkDatasets } from '#local/device-data.ts'
import type { CampaignFolder } from '#local/folder/campaign-folder.ts'
import { isServedBy } from '#local/folder/nodes.ts'
import { findFreePorts } from '#local/free-ports.ts'
import { getDiskDir, LocalNodes } from '#local/pods/nodes.ts'
import { LocalTrainers, type LocalTrainersOptions, type TrainerRecord } from '#local/pods/trainers.ts'
import { toDataProfile } from '#operator/runtime/views.ts'
import type { Fetch } from '#federation/storage/http/client.ts'
import type { Clock } from '#lib/clock.ts'
import { configMaps, nodes, pods } from '#operator/kube/resources.ts'
import type { Random } from '#operator/kube/types.ts'
import { deviceProfiles, edgeModels, federatedRounds } from '#operator/runtime/custom-resources.ts'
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
  /** The user's whole environment, which only trainers inherit. */
  readonly userEnvironment: LocalTrainersOptions['environment']
}

export interface LocalCampaign extends Pick<ControlPlane, 'client' | 'caches' | 'details'> {
  /** Base URL of each serving node's agent, by node name. */
  readonly agents: ReadonlyMap<string, string>
  /** For each device, the data set paths that match no file. */
  readonly missing: ReadonlyMap<string, readonly string[]>
  /** Public key (PEM) that verifies published models. */
  readonly signingPublicKey: string
  listTrainers(): readonly TrainerRecord[]
  stop(): Promise<void>
}

/** `root` is an empty directory for the campaign's state. Without `trainerOptions`, no container trainer starts. */
export async function startLocalCampaign(
  folder: CampaignFolder,
  root: string,
  runtime: LocalRuntime,
  trainerOptions?: LocalTrainersOptions,
): Promise<LocalCampaign> {
  const devices = join(root, 'devices')
  const missing = await linkAllDatasets(folder, devices)
  const { clock, random, log, entry, program, environment } = runtime
  const shared = { clock, random, log }
  const plane = await startControlPlane({
    ...shared,
    compilerEntry: entry,
    registry: new Registry(),
    directory: join(root, 'hub'),
    downloads: folder.downloads,
    allowedTrainers: trainerOptions && 'All',
  })
  const { client, issuer, metrics, caches, details } = plane
  const trainers = trainerOptions && new LocalTrainers(trainerOptions)
  const local = new LocalNodes({
    ...shared,
    client,
    issuer,
    metrics,
    root: devices,
    program,
    environment,
    trainers,
  })
  const stop = async (): Promise<void> => {
    // Stop the operator first, or it would recreate the pods.
    await plane.stopOperator()
    await local.stop()
    trainers?.close()
    await plane.stopHub()
  }
  try {
    const agents = await createObjects(folder, plane, clock.now())
    const { signingPublicKey } = plane.agents
    const listTrainers = () => trainers?.records ?? []
    return { client, caches, details, agents, missing, signingPublicKey, listTrainers, stop }
  } catch (error) {
    await stop()
    throw error
  }
}

async function linkAllDatasets(
  { nodes: all, data, profiles }: CampaignFolder,
  root: string,
): Promise<Map<string, readonly string[]>> {
  const missing = new Map<string, readonly string[]>()
  for (const { metadata } of all) {
    const { name, labels = {} } = metadata
    await mkdir(getDiskDir(root, name), { recursive: true })
    const dataDir = data.get(name)
    const datasets = profiles
      .filter(({ spec }) => matchesSelector(spec.nodeSelector, labels))
      .flatMap((profile) => toDataProfile(profile).spec.datasets)
    const missingPaths = dataDir === undefined ? [] : linkDatasets(getDiskDir(root, name), dataDir, datasets)
    if (missingPaths.length > 0) missing.set(name, missingPaths)
  }
  return missing
}

/** Creates the agents before the models, because an EdgeModel without agents emits a warning. */
async function createObjects(
  folder: CampaignFolder,
  { client, agents: settings }: ControlPlane,
  now: number,
): Promise<Map<string, string>> {
  const lastTransitionTime = formatTimestamp(now)
  const status = { conditions: [{ type: 'Ready', status: 'True' as const, lastTransitionTime }] }
  for (const node of folder.nodes) await client.create(nodes, { ...node, status })
  const serving = folder.nodes.filter((node) => folder.models.some((model) => isServedBy(model, node)))
  const ports = await findFreePorts(serving.length)
  const agents = new Map<string, string>()
  for (const [index, { metadata }] of serving.entries()) {
    const port = ports[index] ?? 0
    await client.create(pods, buildAgentPod(metadata.name, port, settings))
    agents.set(metadata.name, `http://127.0.0.1:${port}`)
  }
  for (const map of folder.configMaps) await client.apply(configMaps, map)
  for (const profile of folder.profiles) await client.apply(deviceProfiles, profile)
  for (const model of folder.models) await client.apply(edgeModels, model)
  for (const round of folder.rounds) await client.apply(federatedRounds, round)
  return agents
}
