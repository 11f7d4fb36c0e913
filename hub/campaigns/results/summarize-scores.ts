// Combines the evaluators' scores of a round, and their scores of the base version on the same samples.
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import type { Round } from '#federation/coordinator/campaign/round.ts'
import { getEvaluators } from '#federation/coordinator/campaign/awaited-scores.ts'
import { checkPodRelease } from '#federation/coordinator/campaign/pod-release.ts'
import type { ParticipationRecord } from '#federation/coordinator/store/results.ts'
import type { ScoreFiles, ScoreRecord } from '#federation/coordinator/store/scores.ts'
import { findNewestResults } from '#federation/coordinator/summary/finished-rounds.ts'
import type { EvaluatorIssue, Scores } from '#federation/wire/generated/tributary.ts'
import { MAX_NOTES, sumCounts } from '#federation/wire/reports/data-report.ts'
import { computeDigest } from '#util/digest.ts'
import { sumBy } from '#util/sum.ts'
import { createAggregator, keepFinite } from './summarize-round.ts'
import { formatList } from '#util/text/shorten.ts'
import { isCovered } from './coverage.ts'
import { listCounted } from './participation.ts'
import { MEAN_METRICS, METRIC_NAMES } from '#federation/metrics/settings.ts'
import type { NodeEvaluation } from '#federation/metrics/summarize.ts'

type Cause = Omit<EvaluatorIssue, 'node'>

const MAX_ISSUES = 10
const NO_SCORE = {
  reason: 'NoScore',
  message: 'the node was not connected, or missed evaluation.deadlineSeconds',
}
const VACANT = { reason: 'NoNode', message: 'this profile selects no node or site' }
const TRAINED = {
  reason: 'EvaluatorHasTrained',
  message:
    'the node has trained in this campaign, so the model may have seen its rows: create the campaign again',
}
const CHANGED = {
  reason: 'DataChanged',
  message: "the node's samples differ from those of its first score, so its scores are not comparable",
}
const NO_SAMPLES = {
  reason: 'NoSamples',
  message:
    "the node's trainer returned no result, or its samples are fewer than survey.minSamples or a site's require.minCount",
}

/** @param participation includes this round */
export async function summarizeScores(
  campaign: Campaign,
  round: Round,
  participation: ParticipationRecord | undefined,
): Promise<Scores | undefined> {
  const { plan, baseScores } = campaign
  if (!plan.evaluators) return undefined
  const expected = [...getEvaluators(plan)]
  // A pod that has lost its work directory does not know that its node has trained.
  const trained = listCounted(participation)
  const records = expected
    .filter((node) => !trained.has(node))
    .flatMap((node) => round.scores.records.get(node) ?? [])
  const scored = records.filter(({ samples }) => samples > 0)
  const nodes = scored.map(({ participant }) => participant)
  const ofRound = [
    ...listIssues(plan.evaluators.vacantProfiles, () => VACANT),
    ...listIssues(expected, (node) => (trained.has(node) ? TRAINED : explainRound(campaign, round, node))),
  ]
  const ofBase = listIssues(nodes, (node) => explainBase(campaign, node))
  const { metrics, notes } = await pool(campaign, round.scores, nodes)
  const isComparable = ofBase.length === 0 && !scored.some((record) => hasChanged(campaign, record))
  const basis = nodes.length > 0 && ofRound.length === 0 ? computeDigest(Buffer.from(nodes.join())) : ''
  return {
    nodes: nodes.length,
    expected: expected.length,
    samples: sumBy(scored, ({ samples }) => samples),
    metrics,
    base: isComparable ? (await pool(campaign, baseScores, nodes)).metrics : {},
    basis,
    comparable: countComparable(campaign, basis),
    issues: [...ofRound, ...ofBase].slice(0, MAX_ISSUES),
    skipped: sumCounts(records.map(({ data }) => data?.skipped ?? {})),
    notes: [...new Set([...notes, ...records.flatMap(listNotes)])].slice(0, MAX_NOTES),
  }
}

function countComparable(campaign: Campaign, basis: string): Scores['comparable'] {
  const earlier = findNewestResults(campaign)?.summary.scores?.comparable
  return basis === '' ? earlier : { basis, count: earlier?.basis === basis ? earlier.count + 1 : 1 }
}

function listIssues(
  nodes: readonly string[],
  explain: (node: string) => Cause | undefined,
): EvaluatorIssue[] {
  return nodes.flatMap((node) => {
    const cause = explain(node)
    return cause ? { node, reason: cause.reason, message: cause.message } : []
  })
}

function explainRound(campaign: Campaign, round: Round, node: string): Cause | undefined {
  const record = round.scores.records.get(node)
  if (!record) return explainSilence(campaign, round, node)
  if (record.samples === 0) return record.failure ?? NO_SAMPLES
  return hasChanged(campaign, record) ? CHANGED : undefined
}

/** A trainer that hangs on the base version never gets to the round. */
function explainSilence(campaign: Campaign, round: Round, node: string): Cause {
  const { failure } = campaign.baseScores.records.get(node) ?? {}
  return checkPodRelease(campaign, node) ?? (failure?.round === round.number ? failure : NO_SCORE)
}

function explainBase({ start, baseScores }: Campaign, node: string): Cause | undefined {
  const record = baseScores.records.get(node)
  if (record?.samples) return undefined
  const { reason, message } =
    start?.scoredBase && 'problem' in start.scoredBase
      ? { reason: 'GraphsUnusable', message: start.scoredBase.problem }
      : (record?.failure ?? (record ? NO_SAMPLES : NO_SCORE))
  return { reason, message: `the base version has no score: ${message}` }
}

/** A container trainer reports no change, so the numbers of samples are compared too. */
function hasChanged({ baseScores, rounds }: Campaign, { participant, samples }: ScoreRecord): boolean {
  return [baseScores, ...[...rounds.values()].map(({ scores }) => scores)].some(({ records }) => {
    const other = records.get(participant)
    return other?.hasChanged === true || ![0, samples].includes(other?.samples ?? 0)
  })
}

function listNotes({ data, warnings = [] }: ScoreRecord): string[] {
  return [...warnings.map((code) => `the trainer warns with ${code}`), ...(data?.notes ?? [])]
}

/**
 * Reads one node's statistics at a time, because they can take megabytes. A metric that a node lacks is left out: it
 * would seem to cover all of them, and would be compared with a value that does.
 */
async function pool(
  { plan }: Campaign,
  { records, statistics }: ScoreFiles,
  nodes: readonly string[],
): Promise<Pick<Scores, 'metrics' | 'notes'>> {
  if (nodes.length === 0) return { metrics: {}, notes: [] }
  const total = createAggregator(plan)
  const reported: string[] = []
  for (const record of nodes.flatMap((node) => records.get(node) ?? [])) {
    const evaluation = { ...record, statistics: (await statistics.read(record.participant)).statistics }
    total.add(evaluation)
    reported.push(...listReported(plan, evaluation))
  }
  const { metrics, details } = total.summarize()
  const byName = Map.groupBy(reported, (name) => name)
  const lacking = Object.keys(metrics).filter((name) => byName.get(name)?.length !== nodes.length)
  const complete = Object.entries(keepFinite(metrics)).filter(([name]) => !lacking.includes(name))
  const note = `not every evaluator reported ${formatList(lacking, MAX_NOTES)}, so these metrics are left out`
  return {
    metrics: Object.fromEntries(complete),
    notes: [...(lacking.length > 0 ? [note] : []), ...details.notes],
  }
}

/** A node's statistics count in a metric even if that is undefined for the node alone, as auc is for one class. */
function listReported(plan: Campaign['plan'], evaluation: NodeEvaluation): ReadonlySet<string> {
  const alone = createAggregator(plan)
  alone.add(evaluation)
  const pooled = METRIC_NAMES.filter(
    (name) => !MEAN_METRICS.some((mean) => mean === name) && isCovered(evaluation, name),
  )
  return new Set([...Object.keys(alone.summarize().metrics), ...pooled])
}
