// `tributary check` prints validation errors and a summary. It also warns if a valid manifest cannot work.
import { existsSync, statSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { API_VERSION } from '#crds/common/names.ts'
import { KINDS } from '#crds/definition.ts'
import { parseConfigMapUri, type EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { getContainerTrainer } from '#crds/federated-round/spec-access.ts'
import type { Fields } from '#crds/validation/schema.ts'
import { detectFormat, isWeightsOnly } from '#federation/artifact/model-format.ts'
import { escapeControlChars } from '#local/folder/escape.ts'
import { formatKindAndName } from '#local/folder/finding.ts'
import {
  DATA_DIR,
  findManifests,
  formatWarning,
  MANIFESTS_DIR,
  readAndValidate,
} from '#local/folder/manifests.ts'
import { checkAgentMemory } from '#operator/runtime/agent-memory.ts'
import { type Checked, listOfKind } from './checked.ts'
import { checkPrivacy } from './privacy.ts'
import { checkRanking } from './ranking.ts'
import { checkTrainers } from './trainers.ts'

const SKIPPED_WARNING = `warning: skipped because of its API group; did you mean apiVersion: ${API_VERSION}?`

/** Each path is a manifest file or a campaign folder. */
export async function checkFiles(paths: string[], { json = false }: { json?: boolean }): Promise<void> {
  const result = { valid: 0, skipped: 0, errors: [] as string[], warnings: [] as string[] }
  const objects: { valid: Checked[]; others: Fields[] } = { valid: [], others: [] }
  for (const file of (await Promise.all(paths.map(listFiles))).flat()) {
    const { valid, others, errors, ...checked } = await readAndValidate(file)
    const warnings = others
      .filter((object) => KINDS.some(({ kind }) => kind === object['kind']))
      .map((object) => escapeControlChars(`${file}: ${formatKindAndName(object)}: ${SKIPPED_WARNING}`))
      .concat(checked.warnings, ...(await Promise.all(valid.map((object) => checkModelSize(file, object)))))
    objects.valid = objects.valid.concat(valid.map((object) => ({ file, object })))
    objects.others = objects.others.concat(others)
    result.valid += valid.length
    result.skipped += others.length
    result.errors = result.errors.concat(errors)
    result.warnings = result.warnings.concat(warnings)
    if (errors.length > 0) process.exitCode = 2
    if (!json) for (const line of [...errors, ...warnings]) process.stdout.write(`${line}\n`)
  }
  const { warnings, chartValues } = checkTrainers(objects.valid)
  const references = result.errors.length === 0 ? await checkFolders(paths) : []
  for (const line of [
    ...references,
    ...warnings,
    ...checkPrivacy(objects.valid),
    ...checkRanking(objects.valid),
    ...(await checkCampaigns(objects.valid, objects.others)),
  ]) {
    result.warnings.push(line)
    if (!json) process.stdout.write(`${line}\n`)
  }
  const summary = `${formatChartValues(chartValues)}${result.valid} valid, ${result.skipped} skipped (other API groups)`
  process.stdout.write(`${json ? JSON.stringify({ ...result, chartValues }) : summary}\n`)
}

function formatChartValues(values: string | undefined): string {
  return values === undefined
    ? ''
    : `On a cluster, the chart must allow the trainer. Add this entry to those that \`helm get values\` shows, because Helm replaces the whole list:\n\n${values}\n\n`
}

async function listFiles(path: string): Promise<readonly string[]> {
  return existsSync(path) && statSync(path).isDirectory() ? (await findManifests(path)).files : [path]
}

/** Skips files and plain directories of manifests, which may refer to objects that are already on a cluster. */
async function checkFolders(paths: readonly string[]): Promise<string[]> {
  const folders = paths.filter((path) => [MANIFESTS_DIR, DATA_DIR].some((dir) => existsSync(join(path, dir))))
  if (folders.length === 0) return []
  const { checkReferences } = await import('./references.ts')
  return (await Promise.all(folders.map(checkReferences))).flat()
}

function listModelDirs(file: string): string[] {
  const dir = dirname(file)
  return basename(dir) === MANIFESTS_DIR ? [dir, dirname(dir)] : [dir]
}

/** Warns about the model and memory of each campaign whose EdgeModel is among the objects. Prefers one in the same directory. */
async function checkCampaigns(valid: readonly Checked[], others: readonly Fields[]): Promise<string[]> {
  const models = Map.groupBy(
    listOfKind<EdgeModelSpec>(valid, 'EdgeModel'),
    ({ metadata }) => `${metadata.namespace}/${metadata.name}`,
  )
  const warnings: string[] = []
  for (const round of listOfKind<FederatedRoundSpec>(valid, 'FederatedRound')) {
    const { file, metadata, spec } = round
    const named = models.get(`${metadata.namespace}/${spec.modelRef?.name}`) ?? []
    const model = named.find((each) => dirname(each.file) === dirname(file)) ?? named[0]
    if (!model) continue
    const { findLocalModel } = await import('./local-model.ts')
    const local = await findLocalModel(model, others, listModelDirs(model.file))
    if (!local) continue
    const { listModelWarnings } = await (getContainerTrainer(spec)
      ? import('./tensors.ts')
      : import('./memory.ts'))
    for (const message of await listModelWarnings(spec, local)) warnings.push(formatWarning(round, message))
  }
  return warnings
}

/** Warns if the model file that a local run would use is too large for the EdgeModel's ConfigMap or for the agents. */
async function checkModelSize(file: string, object: Fields): Promise<string[]> {
  if (object['kind'] !== 'EdgeModel') return []
  const { source, serving } = object['spec'] as EdgeModelSpec
  if (!source) return []
  const { describeOversizedModel, findLocalDownload } = await import('#local/folder/model-size.ts')
  const [inConfigMap, dirs] = [parseConfigMapUri(source.storageUri), listModelDirs(file)]
  const model = inConfigMap
    ? dirs.map((place) => join(place, inConfigMap.key)).find(existsSync)
    : findLocalDownload(source, dirs)
  if (model === undefined) return []
  // Agents only store a safetensors file.
  const isLoaded = serving && statSync(model).isFile() && !isWeightsOnly(await detectFormat(model))
  return [
    inConfigMap && (await describeOversizedModel(model)),
    isLoaded ? checkAgentMemory(statSync(model).size) : undefined,
  ]
    .filter((warning) => warning !== undefined)
    .map((warning) => formatWarning({ file, object }, warning))
}
