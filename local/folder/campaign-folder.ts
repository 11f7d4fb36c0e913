/*
 * Reads a campaign folder: manifests, the ONNX model, and data/<device>/ for each device. `tributary new` writes this
 * layout, and its manifests also apply to a cluster. The folder is fully validated before anything starts.
 */
import { existsSync, readdirSync } from 'node:fs'
import { join, resolve } from 'node:path'
import type { DeviceProfileSpec } from '#crds/device-profile.ts'
import type { EdgeModelSpec } from '#crds/edge-model.ts'
import type { FederatedRoundSpec } from '#crds/federated-round.ts'
import type { Fields } from '#crds/judge/schema.ts'
import { attempt } from '#federation/files.ts'
import type { ConfigMap, Node } from '#operator/kube/resources.ts'
import { keyOf, type KubeObject } from '#operator/kube/types.ts'
import { readJudged, titleOf } from './manifests.ts'
import { configMapsOf, downloadsOf } from './model-files.ts'
import { isServedBy, nodesOf } from './nodes.ts'
import { referenceFaults } from './references.ts'
import { FolderRefused } from './refused.ts'

export interface Manifest<Spec> extends KubeObject {
  spec: Spec
}

export interface CampaignFolder {
  readonly path: string
  /** The directory to pass to `kubectl apply`. */
  readonly manifests: string
  readonly profiles: readonly Manifest<DeviceProfileSpec>[]
  readonly models: readonly Manifest<EdgeModelSpec>[]
  readonly rounds: readonly Manifest<FederatedRoundSpec>[]
  /** Includes ConfigMaps generated from ONNX files next to the manifests. */
  readonly configMaps: readonly ConfigMap[]
  /** Local model files, keyed by the HTTPS URL that they replace. */
  readonly downloads: ReadonlyMap<string, string>
  readonly nodes: readonly Node[]
  /** Each device's data directory, by node name. */
  readonly data: ReadonlyMap<string, string>
  /** Kind and name of each manifest that a local run ignores. */
  readonly leftOut: readonly string[]
  /** Warnings about manifests that are valid but cannot work. */
  readonly warnings: readonly string[]
}

/** Configures the virtual devices of a simulation. Not a manifest. */
export const FLEET_FILE = 'fleet.yaml'
const DATA_FOLDER = 'data'
const MANIFESTS_FOLDER = 'manifests'
export const NO_LABELS_SUIT =
  'cannot generate labels that match every nodeSelector in these manifests; add a Node manifest with metadata.name and metadata.labels for each device'

/** The device that serves the models if the folder has no campaign and no devices. */
const DEFAULT_DEVICE = 'device-1'

export interface FolderOptions {
  /** Names of virtual devices that replace the folder's own devices. */
  readonly virtual?: readonly string[] | undefined
  /** Accept a folder that only serves models and has no campaign. */
  readonly serve?: boolean | undefined
}

/** Throws InvalidFolderError or FileError. */
export async function readCampaignFolder(
  folder: string,
  { virtual, serve = false }: FolderOptions = {},
): Promise<CampaignFolder> {
  const { place, others, duplicates, found, warnings } = await readFolderManifests(folder)
  const faults = [...duplicates, ...referenceFaults(folder, found, serve)]
  if (faults.length > 0) throw new FolderRefused(faults)
  const data = dataFolders(folder)
  const own = virtual ? [] : (others.filter(({ kind }) => kind === 'Node') as unknown as Node[])
  const nodes = devicesOf(folder, own, virtual ?? [...data.keys()], found)
  return {
    ...found,
    path: folder,
    warnings,
    manifests: place,
    nodes,
    data,
    ...(await readModelSources(found.models, others, [place, folder])),
    leftOut: others.filter(({ kind }) => kind !== 'ConfigMap' && (kind !== 'Node' || virtual)).map(titleOf),
  }
}

/** @param others the folder's non-Tributary manifests  @param places directories to search for ONNX files */
export async function readModelSources(
  models: CampaignFolder['models'],
  others: readonly Fields[],
  places: readonly string[],
): Promise<Pick<CampaignFolder, 'configMaps' | 'downloads'>> {
  const given = others.filter(({ kind }) => kind === 'ConfigMap').map(inNamespace) as ConfigMap[]
  return {
    configMaps: [...given, ...(await configMapsOf(models, given, places))],
    downloads: downloadsOf(models, places),
  }
}

export interface FolderManifests extends Pick<CampaignFolder, 'warnings'> {
  /** The directory that contains the manifests. */
  readonly place: string
  readonly found: Pick<CampaignFolder, 'profiles' | 'models' | 'rounds'>
  /** Manifests of other API groups. */
  readonly others: readonly Fields[]
  /** One error message per duplicate object. */
  readonly duplicates: readonly string[]
}

/** Validates each manifest, but not the references between them. Throws InvalidFolderError or FileError. */
export async function readFolderManifests(folder: string): Promise<FolderManifests> {
  const names = await attempt(folder, 'read', async () => await Promise.resolve(readdirSync(folder)))
  const place = names.includes(MANIFESTS_FOLDER) ? join(folder, MANIFESTS_FOLDER) : folder
  const judged = await Promise.all(manifestFiles(place).map(readJudged))
  const wrong = judged.flatMap(({ lines }) => lines)
  if (wrong.length > 0) throw new FolderRefused(wrong)
  const right = judged.flatMap((file) => file.right).map(inNamespace)
  const others = judged.flatMap((file) => file.others)
  const ofKind = <Spec>(kind: string): Manifest<Spec>[] =>
    right.filter((manifest) => manifest.kind === kind) as Manifest<Spec>[]
  const found = {
    profiles: ofKind<DeviceProfileSpec>('DeviceProfile'),
    models: ofKind<EdgeModelSpec>('EdgeModel'),
    rounds: ofKind<FederatedRoundSpec>('FederatedRound'),
  }
  const duplicates = twice([...right, ...others.map(inNamespace)])
  return { place, found, others, duplicates, warnings: judged.flatMap(({ warnings }) => warnings) }
}

function devicesOf(
  folder: string,
  own: readonly Node[],
  names: readonly string[],
  found: Pick<CampaignFolder, 'profiles' | 'models' | 'rounds'>,
): Node[] {
  const onlyServes = found.rounds.length === 0
  const isUnnamed = own.length + names.length === 0
  const nodes = nodesOf(own, onlyServes && isUnnamed ? [DEFAULT_DEVICE] : names, found)
  if (!nodes) throw new FolderRefused([NO_LABELS_SUIT])
  if (nodes.length === 0) {
    throw new FolderRefused([
      `${join(folder, DATA_FOLDER)}: no devices found; expected one directory of data per device`,
    ])
  }
  if (onlyServes && !nodes.some((node) => found.models.some((model) => isServedBy(model, node)))) {
    throw new FolderRefused([
      `${folder}: no Node matches spec.serving.nodeSelector of any EdgeModel; change the selector or the Node labels`,
    ])
  }
  return nodes
}

function manifestFiles(place: string): string[] {
  const files = readdirSync(place).filter((name) => /\.(ya?ml|json)$/.test(name) && name !== FLEET_FILE)
  if (files.length === 0) {
    throw new FolderRefused([`${place}: no manifests found; expected .yaml files`])
  }
  return files.sort().map((name) => join(place, name))
}

function inNamespace(manifest: Fields): KubeObject {
  const object = manifest as unknown as KubeObject
  if (object.kind === 'Node') return object
  return { ...object, metadata: { ...object.metadata, namespace: object.metadata.namespace ?? 'default' } }
}

function twice(objects: readonly KubeObject[]): string[] {
  const seen = new Set<string>()
  return objects.flatMap((object) => {
    const key = `${object.kind} ${keyOf(object.metadata)}`
    if (!seen.has(key)) {
      seen.add(key)
      return []
    }
    return [`${titleOf(object as never)} is defined twice; rename one of them`]
  })
}

export function dataFolders(folder: string): Map<string, string> {
  const place = join(folder, DATA_FOLDER)
  if (!existsSync(place)) return new Map()
  const entries = readdirSync(place, { withFileTypes: true })
  // Accept symlinks, so that users need not copy their data.
  const names = entries
    .filter((entry) => entry.isDirectory() || entry.isSymbolicLink())
    .map(({ name }) => name)
  const wrong = names.filter((name) => !/^[a-z0-9]([-a-z0-9.]{0,61}[a-z0-9])?$/.test(name))
  if (wrong.length > 0) {
    throw new FolderRefused(
      wrong.map(
        (name) =>
          `${join(place, name)}: the directory name is not a valid device name; expected at most 63 lowercase letters, digits, - and .`,
      ),
    )
  }
  return new Map(names.sort().map((name) => [name, resolve(place, name)]))
}
