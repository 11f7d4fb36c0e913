// `tributary check` prints validation errors and a summary. It also warns if a valid manifest cannot work.
import { existsSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { API_VERSION } from '#crds/common/names.ts'
import { KINDS } from '#crds/kinds.ts'
import { parseConfigMapUri, type EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import type { Fields } from '#crds/validation/schema.ts'
import { detectFormat, isWeightsOnly } from '#federation/artifact/model-format.ts'
import { formatList } from '#util/text/shorten.ts'
import { formatFinding } from '#local/folder/finding.ts'
import { DATA_DIR, formatWarning, MANIFESTS_DIR, readAndValidate } from '#local/folder/manifests.ts'
import { formatCommand } from '#local/folder/trainers.ts'
import { checkAgentMemory } from '#operator/runtime/agent-memory.ts'
import { isBlocker, type StartFinding, toBlocker } from '#start-check/finding.ts'
import { ignoreClosedPipe } from '../output/print.ts'
import { type Checked, listFiles, listModelDirs, listOfKind } from './checked.ts'
import type { FolderReport } from './folder.ts'
import { checkPrivacy, findMinRowsErrors, findPrivacyBlockers } from './privacy.ts'
import { checkRanking } from './ranking.ts'
import { findTrainerBlockers, getChartValues } from './trainers.ts'
import { resolveRound } from '#local/folder/resolve-round.ts'

const SKIPPED_WARNING = `skipped because of its API group; did you mean apiVersion: ${API_VERSION}?`
const FILES_NOTE =
  'note: references, nodes and data are checked only in a campaign folder, which has manifests/ or data/'

export interface CheckFlags {
  readonly json?: boolean
  readonly strict?: boolean
}

/** Each path is a manifest file or a campaign folder. */
export async function checkFiles(paths: string[], flags: CheckFlags, now: number): Promise<void> {
  ignoreClosedPipe()
  const { json = false, strict = false } = flags
  const result = { errors: [] as string[], warnings: [] as string[] }
  const report = (errors: readonly string[], warnings: readonly string[]): void => {
    result.errors = result.errors.concat(errors)
    result.warnings = result.warnings.concat(warnings)
    if (errors.length > 0) process.exitCode = 2
    if (!json) for (const line of [...errors, ...warnings]) process.stdout.write(`${line}\n`)
  }
  const inputs: Input[] = []
  for (const path of paths) inputs.push(await readInput(path, report))
  const valid = inputs.flatMap((input) => input.valid)
  const others = inputs.flatMap((input) => input.others)
  const { folders, findings } = await checkStarts(inputs, others, now)
  const isError = (finding: StartFinding): boolean => strict && isBlocker(finding)
  const warnings = findings.filter((finding) => !isError(finding) && finding.kind !== 'Unchecked')
  report(
    findings.filter(isError).map((finding) => formatFinding(finding)),
    [
      ...warnings.map((finding) => formatFinding(finding, 'warning')),
      ...checkPrivacy(valid),
      ...checkRanking(valid),
    ],
  )
  const chartValues = getChartValues(valid)
  const notes = findings.filter(({ kind }) => kind === 'Unchecked').map((each) => formatFinding(each, 'note'))
  if (strict && folders.length < paths.length) notes.push(FILES_NOTE)
  const counts = { valid: valid.length, skipped: others.length }
  const details = { chartValues, ...(notes.length > 0 && { notes }), ...(folders.length > 0 && { folders }) }
  const summary = `${formatChartValues(chartValues)}${counts.valid} valid, ${counts.skipped} skipped (other API groups)`
  const text = [summary, ...notes, ...folders.map(formatVerdict)].join('\n')
  process.stdout.write(`${json ? JSON.stringify({ ...counts, ...result, ...details }) : text}\n`)
}

interface Input {
  readonly path: string
  readonly valid: readonly Checked[]
  readonly others: readonly Fields[]
  readonly hasErrors: boolean
}

async function readInput(
  path: string,
  report: (errors: readonly string[], warnings: readonly string[]) => void,
): Promise<Input> {
  const files: Omit<Input, 'path'>[] = []
  for (const file of await listFiles(path)) {
    const { others, ...checked } = await readAndValidate(file)
    const findErrors = (object: Fields) => findMinRowsErrors({ file, object })
    const errors = [
      ...checked.errors,
      ...checked.valid.flatMap(findErrors).map((each) => formatFinding(each)),
    ]
    const valid = checked.valid.filter((object) => findErrors(object).length === 0)
    const warnings = others
      .filter((object) => KINDS.some(({ kind }) => kind === object['kind']))
      .map((object) => formatWarning({ file, object }, SKIPPED_WARNING))
      .concat(checked.warnings, ...(await Promise.all(valid.map((object) => checkModelSize(file, object)))))
    report(errors, warnings)
    files.push({ valid: valid.map((object) => ({ file, object })), others, hasErrors: errors.length > 0 })
  }
  const valid = files.flatMap((file) => file.valid)
  const others = files.flatMap((file) => file.others)
  return { path, valid, others, hasErrors: files.some(({ hasErrors }) => hasErrors) }
}

/** Files and plain directories of manifests may refer to objects that are already on a cluster, so they get fewer checks. */
async function checkStarts(inputs: readonly Input[], others: readonly Fields[], now: number) {
  const folders: FolderReport[] = []
  const checked = new Set<string>()
  for (const { path, hasErrors } of inputs) {
    if (![MANIFESTS_DIR, DATA_DIR].some((dir) => existsSync(join(path, dir)))) continue
    const invalid = { path, wouldStart: false, command: ['tributary', 'run', path], findings: [] }
    const folder: FolderReport = hasErrors
      ? invalid
      : await (await import('./folder.ts')).checkFolder(path, now)
    folders.push(folder)
    if (folder.starting) checked.add(path)
  }
  const rest = inputs.filter(({ path }) => !checked.has(path)).flatMap(({ valid }) => valid)
  const findings = [
    ...folders.flatMap((folder) => folder.findings),
    ...[...findTrainerBlockers(rest), ...findPrivacyBlockers(rest)].map(toBlocker),
    ...(await checkCampaigns(rest, others, now)),
  ]
  return { folders, findings: [...new Map(findings.map((each) => [formatFinding(each), each])).values()] }
}

function formatVerdict({ wouldStart, command, starting = [], findings }: FolderReport): string {
  const subject = `\`${formatCommand(command)}\` would`
  if (!wouldStart)
    return starting.length > 0 ? `${subject} start only ${formatList(starting, 8)}` : `${subject} not start`
  const isInDoubt = findings.some(({ kind, onlyAdvice }) => kind === 'Unchecked' && !onlyAdvice)
  return `${subject} start${isInDoubt ? ', as far as that could be checked' : ''}`
}

function formatChartValues(values: string | undefined): string {
  return values === undefined
    ? ''
    : `On a cluster, the chart must allow the trainer. Add this entry to those that \`helm get values\` shows, because Helm replaces the whole list:\n\n${values}\n\n`
}

/** Warns about the model and memory of each campaign whose EdgeModel is among the objects. Prefers one in the same directory. */
async function checkCampaigns(
  valid: readonly Checked[],
  others: readonly Fields[],
  now: number,
): Promise<StartFinding[]> {
  const models = Map.groupBy(
    listOfKind<EdgeModelSpec>(valid, 'EdgeModel'),
    ({ metadata }) => `${metadata.namespace}/${metadata.name}`,
  )
  const findings: StartFinding[] = []
  for (const round of listOfKind<FederatedRoundSpec>(valid, 'FederatedRound')) {
    const { file, metadata, spec } = round
    const named = models.get(`${metadata.namespace}/${spec.modelRef?.name}`) ?? []
    const model = named.find((each) => dirname(each.file) === dirname(file)) ?? named[0]
    if (!model) continue
    const { findLocalModel } = await import('./local-model.ts')
    const local = await findLocalModel(model, others, listModelDirs(model.file))
    if (!local) continue
    const { checkModel } = await import('#start-check/check-model.ts')
    // No plan exists for privacy settings that conflict, which have their own warning.
    findings.push(
      ...((
        await checkModel(local, model, {
          round: resolveRound(round, { models: [model], profiles: [] }),
          now,
        }).catch(() => undefined)
      )?.findings ?? []),
    )
  }
  return findings
}

/** Warns if the model file that a local run would use is too large for the EdgeModel's ConfigMap or for the agents. */
async function checkModelSize(file: string, object: Fields): Promise<string[]> {
  if (object['kind'] !== 'EdgeModel') return []
  const { source, serving } = object['spec'] as EdgeModelSpec
  if (!source) return []
  const { describeOversizedModel, findLocalDownload } = await import('#local/folder/model-size.ts')
  const inConfigMap = parseConfigMapUri(source.storageUri)
  const dirs = listModelDirs(file)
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
