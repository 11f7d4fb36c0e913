/*
 * Reads and fully validates a campaign folder: manifests, the model, and data/<device>/ for each device.
 * `tributary new` creates this layout. The same manifests can be applied to a cluster.
 */
import { existsSync, readdirSync } from 'node:fs'
import { join, resolve } from 'node:path'
import type { DeviceProfileSpec } from '#crds/device-profile/device-profile.ts'
import type { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import type { PrivacyBudgetSpec } from '#crds/privacy-budget/privacy-budget.ts'
import type { Fields } from '#crds/validation/schema.ts'
import type { ConfigMap, Node } from '#operator/kube/resources.ts'
import { toKey, type KubeObject } from '#operator/kube/types.ts'
import { DATA_DIR, findManifests, readAndValidate, type ValidatedFile } from './manifests.ts'
import { buildFleet, findMissingEvaluators, type FolderFleet, setEvaluatorsApart } from './evaluators.ts'
import { type Finding, formatFinding, formatKindAndName, locate } from './finding.ts'
import { findModelFiles, type ModelFiles } from './model-files.ts'
import { isServedBy } from './nodes.ts'
import { validateReferences } from './references.ts'
import { listNamedSites, NO_SITE_DATA } from './sites.ts'
import { InvalidFolderError } from './errors.ts'
import type { EffectiveSpec } from '#crds/federated-round/effective.ts'
import { resolveRound } from './resolve-round.ts'

export interface Manifest<Spec> extends KubeObject {
  spec: Spec
}

export interface CampaignFolder extends Pick<ModelFiles, 'configMaps' | 'downloads'> {
  readonly path: string
  /** The directory to pass to `kubectl apply`. */
  readonly manifests: string
  readonly profiles: readonly Manifest<DeviceProfileSpec>[]
  readonly models: readonly Manifest<EdgeModelSpec>[]
  /** With their effective settings. */
  readonly rounds: readonly Manifest<EffectiveSpec>[]
  readonly budgets: readonly Manifest<PrivacyBudgetSpec>[]
  readonly nodes: readonly Node[]
  /** Whether the manifests include Nodes, which must not be applied to a cluster. */
  readonly hasNodeManifests: boolean
  /** Each device's data directory, by node name. */
  readonly data: ReadonlyMap<string, string>
  /** Kind and name of each manifest that a local run ignores. */
  readonly ignored: readonly string[]
  /** Warnings about manifests that are valid but cannot work. */
  readonly warnings: readonly string[]
}

/** The device that serves the models if the folder has no campaign and no devices. */
const DEFAULT_DEVICE = 'device-1'

export interface FolderOptions {
  /** Names of virtual devices that replace the folder's own devices. */
  readonly virtual?: readonly string[] | undefined
  /** Nodes that replace the manifests or generated Nodes of the same name. */
  readonly nodes?: readonly Node[]
  /** Accept a folder that only serves models and has no campaign. */
  readonly serve?: boolean | undefined
  /** Manifests to use instead of the folder's files. */
  readonly manifests?: FolderManifests
}

/** Throws InvalidFolderError or FileError. */
export async function readCampaignFolder(
  folder: string,
  { virtual, nodes: given = [], serve = false, manifests }: FolderOptions = {},
): Promise<CampaignFolder> {
  const { place, others, duplicates, found, warnings } = manifests ?? (await readFolderManifests(folder))
  const errors = [...duplicates, ...validateReferences(folder, found, serve)]
  if (errors.length > 0) throw new InvalidFolderError(errors)
  const data = listDataDirs(folder)
  const written = others.filter(({ kind }) => kind === 'Node') as unknown as Node[]
  const nodeManifests = virtual ? [] : written
  const unshared = virtual ? [...data.keys()].filter((name) => !virtual.includes(name)) : []
  const apart = setEvaluatorsApart(found, written, unshared)
  const isReplaced = ({ metadata }: Fields): boolean =>
    virtual !== undefined && !apart.some((node) => node.metadata.name === (metadata as Fields)['name'])
  const byName = new Map([...nodeManifests, ...given].map((node) => [node.metadata.name, node]))
  const devices = virtual ?? [...data.keys()]
  const fleet = resolveFleet(folder, found, { manifests: [...byName.values()], devices, apart })
  const missing = findMissingEvaluators(folder, fleet).map((finding) => formatFinding(finding, 'warning'))
  const sources = await readModelSources(fleet.models, others, [place, folder])
  return {
    ...found,
    ...fleet,
    ...sources,
    path: folder,
    warnings: [...warnings, ...sources.warnings, ...missing],
    manifests: place,
    hasNodeManifests: nodeManifests.length > 0,
    data,
    ignored: others
      .filter((other) => other['kind'] !== 'ConfigMap' && (other['kind'] !== 'Node' || isReplaced(other)))
      .map(formatKindAndName),
  }
}

/** `others` are the folder's non-Tributary manifests. `searchDirs` are searched for model files. */
export async function readModelSources(
  models: CampaignFolder['models'],
  others: readonly Fields[],
  searchDirs: readonly string[],
): Promise<ModelFiles> {
  const given = others.filter(({ kind }) => kind === 'ConfigMap').map(withDefaultNamespace) as ConfigMap[]
  return await findModelFiles(models, given, searchDirs)
}

export interface FolderManifests extends Pick<CampaignFolder, 'warnings'> {
  /** The directory that contains the manifests. */
  readonly place: string
  readonly found: Pick<CampaignFolder, 'profiles' | 'models' | 'rounds' | 'budgets'>
  /** Manifests of other API groups. */
  readonly others: readonly Fields[]
  readonly duplicates: readonly Finding[]
}

/** Validates each manifest, but not the references between them. Throws InvalidFolderError or FileError. */
export async function readFolderManifests(folder: string): Promise<FolderManifests> {
  const { place, files } = await findManifests(folder)
  return combineManifests(place, await Promise.all(files.map(readAndValidate)))
}

/** Throws InvalidFolderError if a file has an error. */
export function combineManifests(place: string, results: readonly ValidatedFile[]): FolderManifests {
  const invalid = results.flatMap(({ errors }) => errors)
  if (invalid.length > 0) throw new InvalidFolderError(invalid)
  const valid = results.flatMap((file) => file.valid).map(withDefaultNamespace)
  const others = results.flatMap((file) => file.others)
  const ofKind = <Spec>(kind: string): Manifest<Spec>[] =>
    valid.filter((manifest) => manifest.kind === kind) as Manifest<Spec>[]
  const profiles = ofKind<DeviceProfileSpec>('DeviceProfile')
  const models = ofKind<EdgeModelSpec>('EdgeModel')
  const found = {
    profiles,
    models,
    rounds: ofKind<FederatedRoundSpec>('FederatedRound').map((round) =>
      resolveRound(round, { models, profiles }),
    ),
    budgets: ofKind<PrivacyBudgetSpec>('PrivacyBudget'),
  }
  const duplicates = findDuplicates([...valid, ...others.map(withDefaultNamespace)])
  const skipped = ofKind('CampaignRecord').map(
    ({ metadata }) =>
      `${place}: CampaignRecord "${metadata.name}": warning: skipped, because a run writes its own record`,
  )
  const forgotten = found.budgets.map(
    ({ metadata }) =>
      `${place}: PrivacyBudget "${metadata.name}": warning: its account is not saved, so each \`tributary run\` starts from the manifest`,
  )
  const warnings = [...results.flatMap((file) => file.warnings), ...skipped, ...forgotten]
  return { place, found, others, duplicates, warnings }
}

function resolveFleet(...[folder, found, own]: Parameters<typeof buildFleet>): FolderFleet {
  const onlyServes = found.rounds.length === 0
  const isUnnamed = own.manifests.length + own.devices.length === 0
  const fleet = buildFleet(
    folder,
    found,
    onlyServes && isUnnamed ? { ...own, devices: [DEFAULT_DEVICE] } : own,
  )
  const { nodes } = fleet
  if (nodes.length === 0) {
    throw new InvalidFolderError([
      {
        file: join(folder, DATA_DIR),
        message:
          listNamedSites(found.profiles).length > 0
            ? NO_SITE_DATA
            : 'no devices found; expected one directory of data per device',
      },
    ])
  }
  if (onlyServes && !nodes.some((node) => found.models.some((model) => isServedBy(model, node)))) {
    throw new InvalidFolderError([
      {
        file: folder,
        message:
          'no Node matches spec.serving.nodeSelector of any EdgeModel; change the selector or the Node labels',
      },
    ])
  }
  return fleet
}

function withDefaultNamespace(manifest: Fields): KubeObject {
  const object = manifest as unknown as KubeObject
  if (object.kind === 'Node') return object
  return { ...object, metadata: { ...object.metadata, namespace: object.metadata.namespace ?? 'default' } }
}

function findDuplicates(objects: readonly KubeObject[]): Finding[] {
  const seen = new Set<string>()
  return objects.flatMap((object) => {
    const key = `${object.kind} ${toKey(object.metadata)}`
    if (!seen.has(key)) {
      seen.add(key)
      return []
    }
    return [locate(object, 'metadata.name', 'it is defined twice; rename one of them')]
  })
}

export function listDataDirs(folder: string): Map<string, string> {
  const place = join(folder, DATA_DIR)
  if (!existsSync(place)) return new Map()
  const entries = readdirSync(place, { withFileTypes: true })
  // Accept symlinks, so that users need not copy their data.
  const names = entries
    .filter((entry) => entry.isDirectory() || entry.isSymbolicLink())
    .map(({ name }) => name)
  const invalid = names.filter((name) => !/^[a-z0-9]([-a-z0-9.]{0,61}[a-z0-9])?$/.test(name))
  if (invalid.length > 0) {
    throw new InvalidFolderError(
      invalid.map((name) => ({
        file: join(place, name),
        message:
          'the directory name is not a valid device name; expected at most 63 lowercase letters, digits, - and .',
      })),
    )
  }
  return new Map(names.sort().map((name) => [name, resolve(place, name)]))
}
