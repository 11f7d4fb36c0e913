// Finds the nodes that cannot use their data, and whether the others suffice for the survey and the quorum.
import { existsSync, lstatSync, readdirSync, readlinkSync, statSync } from 'node:fs'
import { basename, dirname } from 'node:path'
import { DatasetFailure, findAbsentColumn } from '#data-readers/dataset-failure.ts'
import { resolveProtection } from '#federation/privacy/settings-from-spec.ts'
import { SurveyAggregator } from '#federation/survey/aggregator.ts'
import type { Summary } from '#federation/survey/summary.ts'
import { holdOutAll } from '#federation/coordinator/nodes/evaluators.ts'
import { TrainingFailure } from '#federation/wire/training-failures.ts'
import { validateSurvey } from '#hub/campaigns/survey-phase.ts'
import { suggestNames } from '#util/text/close-matches.ts'
import { formatList } from '#util/text/shorten.ts'
import type { CampaignFolder } from '#local/folder/campaign-folder.ts'
import { findCampaignModel } from '#local/folder/campaign-model.ts'
import { type Finding, findField, inField, locate } from '#local/folder/finding.ts'
import { type CampaignRole, listProfiles, toEvaluatorRole, toParticipantRole } from '#local/folder/roles.ts'
import { locateDeviceData } from '#local/folder/test-set.ts'
import { serializeDataSpec } from '#operator/edge-model/data-spec.ts'
import type { Candidate } from '#operator/federated-round/participants/participants.ts'
import { assessNodes } from '#operator/federated-round/planner/exclusions.ts'
import type { Observation } from '#operator/federated-round/types.ts'
import { getDataNeedingSurvey } from '#training/data/learned-scales.ts'
import type { TrainingManifest } from '#training/index.ts'
import { getCandidates } from '#simulation/candidates.ts'
import { hasFiles } from '#simulation/fleet/tables.ts'
import { type Round, type StartFinding, toAdvice, toBlocker, toUnchecked } from './finding.ts'
import { DataJudge, type Judgment } from './judge-data.ts'
import { planCampaign } from './model.ts'
import { measureTable, type NodeData, readAsPod } from './read-data.ts'
import { getRoundQuorum } from '#operator/federated-round/settings.ts'

/** A quick check reads this much of a campaign's tables, which takes about half a second. */
const QUICK_TABLE_BYTES = 16 * 2 ** 20

export interface Campaign {
  readonly folder: CampaignFolder
  readonly round: Round
  readonly observed: Observation
  readonly manifest: TrainingManifest | undefined
  readonly podBytes: number | undefined
}

export interface DataOptions {
  /** Skips what a run would soon repeat at a high cost: large models, large tables, and decoding. */
  readonly isQuick: boolean
  /** If set, the data is also judged, and this receives the result. A run does not wait for that. */
  readonly onJudged?: ((judgment: Judgment) => void) | undefined
}

interface Failure {
  readonly candidate: Candidate
  readonly path: string
  readonly error: TrainingFailure
}

/** With `isQuick`, large tables are skipped, and images and recordings are only listed. */
export async function checkParticipantData(
  campaign: Campaign,
  { isQuick, onJudged }: DataOptions,
): Promise<StartFinding[]> {
  const { folder, round, observed, manifest } = campaign
  const plan = planCampaign(observed)
  const { eligible } = assessNodes(observed)
  const { guarantee } = resolveProtection(round.spec) ?? {}
  const { columns = 0, classes = 0, labels } = plan.training.survey ?? {}
  const survey = new SurveyAggregator(columns, classes, labels)
  const failures: Failure[] = []
  const mayFit = (dataset: Candidate['dataset']): boolean => !isQuick || !hasFiles(dataset)
  const judged = onJudged && new DataJudge(campaign, eligible.length, onJudged)
  let tableBytes = 0
  for (const candidate of eligible) {
    const { node, dataset } = candidate
    const path = locateDeviceData(folder.path, node, dataset)
    if (isQuick && !hasFiles(dataset)) tableBytes += await measureTable(path)
    if (tableBytes > QUICK_TABLE_BYTES) break
    try {
      const job = { plan, guarantee, manifest: mayFit(dataset) ? manifest : undefined }
      const read = await readAsPod(path, dataset, job)
      addSummary(survey, read.summary)
      judged?.add(candidate, read)
    } catch (error) {
      if (!(error instanceof TrainingFailure)) throw error
      failures.push({ candidate, path, error })
    }
  }
  const ofStart = judge(campaign, failures, tableBytes > QUICK_TABLE_BYTES ? undefined : survey)
  return [...ofStart, ...(judged?.finish() ?? [])]
}

/** An evaluator that cannot use its data fails no round, so these findings are only advice. */
export async function checkEvaluatorData(
  campaign: Campaign,
  { isQuick }: DataOptions,
): Promise<StartFinding[]> {
  const { folder, round, observed, manifest } = campaign
  const role = toEvaluatorRole(round)
  if (!role) return []
  const shared = planCampaign(observed)
  const local = holdOutAll(shared.training.local)
  const plan = { ...shared, training: { ...shared.training, local, survey: undefined } }
  const failures: Failure[] = []
  let tableBytes = 0
  for (const candidate of getCandidates(folder, role).values()) {
    const { node, dataset } = candidate
    const path = locateDeviceData(folder.path, node, dataset)
    if (isQuick && !hasFiles(dataset)) tableBytes += await measureTable(path)
    if (tableBytes > QUICK_TABLE_BYTES) break
    const job = { plan, guarantee: undefined, manifest: isQuick && hasFiles(dataset) ? undefined : manifest }
    try {
      requireScorable(await readAsPod(path, dataset, job), round)
    } catch (error) {
      if (!(error instanceof TrainingFailure)) throw error
      failures.push({ candidate, path, error })
    }
  }
  return describeGroups(folder, role, failures).map(toAdvice)
}

function requireScorable({ data }: NodeData, { spec: { survey } }: Round): void {
  if (!data) return
  const samples = 'divide' in data ? data.getReport().samples : data.rows
  if (samples >= survey.minSamples) return
  const message = `it has ${samples} samples, but an evaluator needs ${survey.minSamples}; add samples, or lower survey.minSamples`
  throw new TrainingFailure('DatasetTooSmall', message)
}

function addSummary(survey: SurveyAggregator, summary: Summary | undefined): void {
  if (!summary) return
  const problem = survey.validate(summary)
  if (problem !== undefined) throw new TrainingFailure('DatasetMismatch', problem)
  survey.add(summary)
}

/** `survey` is absent if some nodes were skipped. */
function judge(
  campaign: Campaign,
  failures: Failure[],
  survey: SurveyAggregator | undefined,
): StartFinding[] {
  const { round, observed } = campaign
  const { length } = assessNodes(observed).eligible
  const minUpdates = getRoundQuorum(observed)
  const findings = describeGroups(campaign.folder, toParticipantRole(round), failures)
  const able = length - failures.length
  if (able < minUpdates) {
    const text = `${able} of ${length} nodes can use their data, but a round needs ${minUpdates}`
    const quorum = { ...inField(round, 'spec.completion.minUpdates', text), reason: 'QuorumNotReached' }
    return [...findings, quorum].map(toBlocker)
  }
  const rest = survey
    ? checkSurvey(campaign, survey)
    : [toUnchecked(locate(round, 'spec.dataset', 'large tables were not read'))]
  return [...findings.map(toAdvice), ...rest]
}

function checkSurvey({ folder, round, observed }: Campaign, survey: SurveyAggregator): StartFinding[] {
  const plan = planCampaign(observed)
  const model = findCampaignModel(folder, round)
  if (!model || !plan.training.survey) return []
  const unlearnt = getDataNeedingSurvey(serializeDataSpec(model.spec))
  const problem = validateSurvey({ plan }, survey.statistics(), { unlearnt })
  return problem ? [toBlocker({ ...locate(round, 'spec.survey', problem.message), ...problem })] : []
}

const getProblem = (error: TrainingFailure): string =>
  error instanceof DatasetFailure ? error.problem : error.message

function describeGroups(folder: CampaignFolder, role: CampaignRole, failures: readonly Failure[]): Finding[] {
  const groups = Map.groupBy(failures, ({ error }) => getProblem(error))
  return [...groups.values()].flatMap((group) => describeFailures(folder, role, group))
}

/** The nodes of a group have the same problem. The finding points at the misspelled column, or else at the data set. */
function describeFailures(folder: CampaignFolder, round: CampaignRole, group: readonly Failure[]): Finding[] {
  const nodes = group.map(({ candidate }) => candidate.node.name)
  const profiles = listProfiles(round, folder.profiles)
  return group.slice(0, 1).map((failure) => {
    const { candidate, path, error } = failure
    const { name: column, hint = advisePath(failure) } = findAbsentColumn(error) ?? {}
    const message = `${formatList(nodes, 3)}: ${error.reason}: ${path}: ${getProblem(error)}${hint}`
    const manifests = [findCampaignModel(folder, round), ...profiles, round].filter(
      (each) => each !== undefined,
    )
    const [place = locate(round, round.fields.dataset, message)] = [
      column,
      candidate.dataset.hostPath,
    ].flatMap((value) =>
      manifests.flatMap((manifest) =>
        findField(manifest.spec, value, 'spec').map((field) => locate(manifest, field, message)),
      ),
    )
    return { ...place, reason: error.reason, nodes }
  })
}

function advisePath({ candidate: { dataset }, path }: Failure): string {
  if (existsSync(path) || dataset.files !== undefined) return ''
  if (lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink())
    return `; it is a link to ${readlinkSync(path)}, so move the file back or link to its new place`
  if (dataset.collected) return '; to train on live readings, run with --collect'
  const isDir = statSync(dirname(path), { throwIfNoEntry: false })?.isDirectory()
  const others = isDir ? readdirSync(dirname(path)).filter((name) => name !== basename(path)) : []
  return suggestNames(basename(path), others)
}
