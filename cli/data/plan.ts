// Decides which device reads which data set for which model. FederatedRounds select devices as on a cluster; if there
// are none, each device reads the data sets of its DeviceProfiles.
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import type { EffectiveSpec } from '#crds/federated-round/effective.ts'
import { getCampaignType } from '#crds/federated-round/spec-access.ts'
import { HoldoutSplit } from '#federation/wire/generated/tributary.ts'
import {
  type FolderManifests,
  listDataDirs,
  type Manifest,
  readFolderManifests,
} from '#local/folder/campaign-folder.ts'
import { findCampaignModel } from '#local/folder/campaign-model.ts'
import { resolveDataset } from '#local/folder/dataset.ts'
import { buildFleet, findMissingEvaluators } from '#local/folder/evaluators.ts'
import { formatFinding } from '#local/folder/finding.ts'
import { isTestDevice, locateDeviceData } from '#local/folder/test-set.ts'
import { validateCampaignRefs } from '#local/folder/references.ts'
import { InvalidFolderError } from '#local/folder/errors.ts'
import {
  type NodeDataset,
  buildNodeDataset,
  getModelDataConfig,
} from '#operator/federated-round/training-pod/dataset-config.ts'
import type { Node } from '#operator/kube/resources.ts'
import { matchesSelector } from '#operator/runtime/selector.ts'
import { toDataProfile } from '#operator/runtime/views.ts'
import { findMismatches, getCandidates, getEvaluators } from '#simulation/candidates.ts'
import { hasFiles } from '#simulation/fleet/tables.ts'
import { getTestSettings, TEST_DIR } from '#simulation/test-set.ts'
import type { Training } from './model-manifest.ts'

export interface Target {
  readonly device: string
  /** The device's directory under data/, or test/. */
  readonly folder: string
  /** Set if the data set need not be in `folder`, as with test.csv. */
  readonly path?: string
  readonly datasetName: string
  readonly dataset: NodeDataset
  readonly model: Manifest<EdgeModelSpec> | undefined
  /** Absent if the folder has no FederatedRound or no ONNX file. */
  readonly training?: Training
  /** The test set is not split, and has no cache on a node. */
  readonly isTest?: true
  readonly isEvaluator?: true
}

export interface Plan {
  readonly targets: readonly Target[]
  /** Explains which checks were skipped and why. */
  readonly notes: readonly string[]
  /** Manifests in YAML, for a folder that has none. */
  readonly suggestion?: string
}

interface Folder extends FolderManifests {
  readonly path: string
  readonly nodes: readonly Node[]
}

interface FolderPlan extends Plan {
  /** The settings that test/ would be read with. */
  readonly tests: readonly Omit<Target, 'device' | 'folder'>[]
}

/** No node can have this name. */
const TEST_SET = `${TEST_DIR}/`
const UNCHECKED = "the samples are not checked against the model's shapes and classes"

/** Builds the plan for `device`, or for all devices by default. Throws InvalidFolderError or FileError. */
export async function planInspection(path: string, device?: string): Promise<Plan> {
  const manifests = await readFolderManifests(path)
  const { found, duplicates } = manifests
  const errors = [...duplicates, ...validateCampaignRefs(path, found)]
  if (!found.profiles.some(({ spec }) => spec.datasets.length > 0))
    errors.push({ file: path, message: 'no DeviceProfile has a data set; add one to spec.datasets' })
  if (errors.length === 0) errors.push(...found.rounds.flatMap((round) => findMismatches(found, round)))
  if (errors.length > 0) throw new InvalidFolderError(errors)
  const skipped = listTrainerNotes(found)
  const nodeManifests = manifests.others.filter(({ kind }) => kind === 'Node') as unknown as Node[]
  // Ignore the models: their serving selectors do not affect which devices read data.
  const devices = [...listDataDirs(path).keys()]
  const fleet = buildFleet(path, { ...found, models: [] }, { manifests: nodeManifests, devices })
  const folder = {
    ...manifests,
    found: { ...found, profiles: fleet.profiles },
    path,
    nodes: selectNodes(path, fleet.nodes, device === TEST_SET ? undefined : device),
  }
  const { targets, tests, notes } = found.rounds.length > 0 ? await planRounds(folder) : planProfiles(folder)
  if (device === TEST_SET) return { targets: requireTestSet(path, tests), notes }
  const reading = new Set(targets.map((target) => target.device))
  const idle = folder.nodes
    .filter(({ metadata }) => !reading.has(metadata.name))
    .map(({ metadata }) => `skipped device ${metadata.name}: no profile or campaign selects its Node`)
  if (targets.length === 0) throw new InvalidFolderError(idle)
  if (targets.every(lacksLabelColumn))
    throw new InvalidFolderError([
      `${path}: no label column is configured; name it in labelColumns of the DeviceProfile's data set or in outputs of an EdgeModel`,
    ])
  return {
    targets: [
      ...targets.toSorted((a, b) => a.device.localeCompare(b.device, 'en')),
      ...(device === undefined && !fleet.nodes.some(({ metadata }) => isTestDevice(metadata))
        ? planTestSet(path, tests)
        : []),
    ],
    notes: [
      ...notes,
      ...skipped,
      ...idle,
      ...findMissingEvaluators(path, fleet).map((each) => formatFinding(each)),
    ],
  }
}

/** Throws if no campaign is left to inspect. The built-in reader's verdict would say nothing about a trainer's. */
function listTrainerNotes({ rounds }: FolderManifests['found']): string[] {
  const notes = rounds
    .filter(({ spec }) => !getCampaignType(spec).usesReaders)
    .map(
      ({ metadata, spec }) =>
        `FederatedRound ${JSON.stringify(metadata.name)}: data set ${JSON.stringify(spec.dataset)} is not inspected, because the container trainer reads it in its own way; try it with \`tributary run --allow-trainer\``,
    )
  if (notes.length > 0 && notes.length === rounds.length) throw new InvalidFolderError(notes)
  return notes
}

/** Plans test/ once for each data set of images or audio and each model. */
function planTestSet(path: string, tests: FolderPlan['tests']): Target[] {
  const folder = join(path, TEST_DIR)
  if (!existsSync(folder)) return []
  const groups = Map.groupBy(
    tests.filter(({ dataset }) => hasFiles(dataset)),
    ({ datasetName, model }) => JSON.stringify([datasetName, model?.metadata]),
  )
  return [...groups.values()]
    .flatMap((group) => group.slice(0, 1))
    .map((test) => {
      const { augmentation: _unused, ...dataset } = getTestSettings(folder, test.dataset, test.model?.spec)
      return { ...test, device: TEST_SET, folder, dataset, isTest: true }
    })
}

function requireTestSet(path: string, tests: FolderPlan['tests']): Target[] {
  const targets = planTestSet(path, tests)
  if (targets.length > 0) return targets
  throw new InvalidFolderError([`--device ${TEST_SET}: ${path} has no test set of images or audio`])
}

function lacksLabelColumn({ dataset }: Target): boolean {
  return (
    !hasFiles(dataset) && dataset.labelColumns.length === 0 && !dataset.unlabeled && !dataset.optionalLabels
  )
}

function selectNodes(path: string, nodes: readonly Node[], device?: string): readonly Node[] {
  const names = nodes.map(({ metadata }) => metadata.name)
  if (names.length === 0)
    throw new InvalidFolderError([
      `${join(path, 'data')}: no devices found; expected one directory of data per device`,
    ])
  if (device === undefined) return nodes
  if (names.includes(device)) return nodes.filter(({ metadata }) => metadata.name === device)
  throw new InvalidFolderError([`--device ${device}: unknown device; expected one of ${names.join(', ')}`])
}

async function planRounds(folder: Folder): Promise<FolderPlan> {
  const { found, nodes, path } = folder
  const targets = new Map<string, Target>()
  const tests: FolderPlan['tests'][number][] = []
  const notes = new Set<string>()
  for (const round of found.rounds.filter(({ spec }) => getCampaignType(spec).usesReaders)) {
    const { spec } = round
    const model = findCampaignModel(found, round)
    // A Statistics task has no model.
    const compiled =
      model && (await (await import('./model-manifest.ts')).compileForInspection(folder, model, spec))
    if (compiled) for (const note of listModelNotes(compiled)) notes.add(note)
    const training = compiled && 'manifest' in compiled && { training: compiled }
    tests.push({ datasetName: spec.dataset, dataset: resolveDataset(found, round), model, ...training })
    for (const [device, { dataset }] of getCandidates({ ...found, nodes }, round)) {
      // Deduplicate campaigns that differ only in training settings, because such campaigns read the same data.
      const key = JSON.stringify([device, dataset, ...listDataSettings(spec, model)])
      const place = { device, folder: join(path, 'data', device) }
      targets.set(key, { ...place, datasetName: spec.dataset, dataset, model, ...training })
    }
    for (const target of planEvaluators(folder, round, { model, ...training }))
      targets.set(
        JSON.stringify([target.device, target.dataset, target.datasetName, model?.metadata]),
        target,
      )
  }
  return { targets: [...targets.values()], tests, notes: [...notes] }
}

function planEvaluators(
  { found, nodes, path }: Folder,
  round: Manifest<EffectiveSpec>,
  { model, training }: Pick<Target, 'model' | 'training'>,
): Target[] {
  const { evaluators, dataset: name } = round.spec
  return [...getEvaluators({ ...found, nodes }, round)].map(([device, { node, dataset }]) => ({
    device,
    folder: isTestDevice(node) ? join(path, TEST_DIR) : join(path, 'data', device),
    path: locateDeviceData(path, node, dataset),
    datasetName: evaluators?.dataset ?? name,
    dataset,
    model,
    ...(training && {
      training: { ...training, holdout: { ...training.holdout, fraction: 1, kind: HoldoutSplit.TAIL } },
    }),
    isEvaluator: true,
  }))
}

function listModelNotes(compiled: Training | { readonly problem: string }): readonly string[] {
  return 'problem' in compiled ? [`${UNCHECKED}: ${compiled.problem}`] : compiled.warnings
}

function listDataSettings(
  { dataset, evaluation, task, training }: EffectiveSpec,
  model: Target['model'],
): unknown[] {
  return [dataset, model?.metadata, evaluation, task?.type, training?.loss]
}

function planProfiles({ found, nodes, path }: Folder): FolderPlan {
  const targets = found.profiles.flatMap((profile) => {
    const { datasets } = toDataProfile(profile).spec
    const models = found.models.filter(({ metadata }) => metadata.namespace === profile.metadata.namespace)
    const labelSources = new Set(models.map(({ spec }) => spec.outputs?.[0]?.later?.dataset))
    const pairs = datasets
      .filter(({ name }) => !labelSources.has(name))
      .flatMap((described) =>
        selectModels(described.name, models).map((model) => {
          const dataset = buildNodeDataset(described, model ? getModelDataConfig(model.spec) : {}, datasets)
          return { datasetName: described.name, dataset, model }
        }),
      )
    return nodes
      .filter(({ metadata }) => matchesSelector(profile.spec.nodeSelector, metadata.labels ?? {}))
      .flatMap(({ metadata: { name } }) =>
        pairs.map((pair) => ({ ...pair, device: name, folder: join(path, 'data', name) })),
      )
  })
  return { targets, tests: targets, notes: [`${UNCHECKED}: there is no FederatedRound`] }
}

/** Returns the model that has the same name as the data set. If there is none, returns all models. */
function selectModels(
  dataset: string,
  models: readonly Manifest<EdgeModelSpec>[],
): readonly Target['model'][] {
  if (models.length === 0) return [undefined]
  const named = models.filter(({ metadata }) => metadata.name === dataset)
  return named.length > 0 ? named : models
}
