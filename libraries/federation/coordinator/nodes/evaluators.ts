// The nodes that only evaluate. Each scores the base version once, and then every merged round on all its samples.
// They are in no round's list of participants, so no update, survey or masked group can include them.
import { getPlanType } from '../../campaign-types.ts'
import {
  type Assignment,
  type EvaluateAssignment,
  type EvaluationResult,
  HoldoutSplit,
  type LocalTraining,
  type ParticipantFailure,
} from '../../wire/generated/tributary.ts'
import { toCompiledGraphs } from '../../wire/graphs.ts'
import { DataReport } from '../../wire/reports/data-report.ts'
import { TrainerReport } from '../../trainer/report.ts'
import { awaitsScore, isOutdatedEvaluator } from '../campaign/awaited-scores.ts'
import type { Campaign } from '../campaign/campaign.ts'
import type { Round } from '../campaign/round.ts'
import { getDataChecks, getKeptParameters, getScoreCorrection } from '../campaign/training-settings.ts'
import { withLimits } from '../plan/trainer-limits.ts'
import { getTrainer } from '../planned-trainer.ts'
import type { StartRecord } from '../store/records.ts'
import type { ScoreFiles } from '../store/scores.ts'
import { limitCause } from './node-reports.ts'
import { idle } from './round-kind.ts'
import { validateEvaluation } from './validate-evaluation.ts'

type Holdout = Pick<LocalTraining, 'holdoutFraction' | 'holdoutSplit'>

export function holdOutAll<Settings extends object>(settings: Settings): Settings & Holdout {
  return { ...settings, holdoutFraction: 1, holdoutSplit: HoldoutSplit.TAIL }
}

export function assignScoring(campaign: Campaign, node: string): Assignment {
  const { start, current, plan, failure } = campaign
  if (plan.finished) return { kind: { $case: 'finished', value: { reason: plan.finishedReason } } }
  if (failure) return idle(failure.reason)
  if (isOutdatedEvaluator(campaign, node)) return idle('FailedInThisRound')
  if (!start || !current || (getPlanType(plan).replacesModel && !start.scoredBase))
    return idle('CompilingTraining')
  const value =
    (awaitsBaseScore(campaign, node) ? describeBase(campaign, start, current) : undefined) ??
    (awaitsScore(campaign, current, node) ? describeRound(campaign, start, current) : undefined)
  return value ? { kind: { $case: 'evaluate', value } } : idle('EvaluationNotWanted')
}

/** After a failure, the node tries again in the next round. */
function awaitsBaseScore({ baseScores, current }: Campaign, node: string): boolean {
  const record = baseScores.records.get(node)
  return !record || (record.failure?.round ?? Infinity) < (current?.number ?? 0)
}

function describeBase(
  campaign: Campaign,
  start: StartRecord,
  { attempt }: Round,
): EvaluateAssignment | undefined {
  const base = start.scoredBase ?? start
  if ('problem' in base) return undefined
  // With its own graphs, the base version runs on the built-in engine.
  const local = {
    ...campaign.plan.training.local,
    ...getScoreCorrection(campaign),
    ...(start.scoredBase && { trees: undefined, correctsScores: true }),
    ...getDataChecks(campaign),
  }
  return {
    round: 0,
    graphs: toCompiledGraphs(base.graphs),
    parameters: base.parameters,
    training: withLimits(holdOutAll(local), attempt),
    deadlineUnixMs: attempt.deadlineMs,
    deltas: [],
  }
}

function describeRound(campaign: Campaign, start: StartRecord, round: Round): EvaluateAssignment {
  const { training, evaluationDeadlineSeconds } = campaign.plan
  return {
    round: round.number,
    graphs: toCompiledGraphs(start.graphs),
    parameters: round.result?.parameters,
    training: withLimits(
      holdOutAll({ ...training.local, ...getDataChecks(campaign), ...getScoreCorrection(campaign) }),
      round.attempt,
      evaluationDeadlineSeconds,
    ),
    deadlineUnixMs: round.result?.evaluationDeadlineMs ?? 0,
    deltas: round.result?.deltas ?? [],
    ...getKeptParameters(campaign, start),
  }
}

/** Returns where an answer belongs, and the parameters that it must describe. Undefined if it is not awaited. */
function findOpenScores(
  campaign: Campaign,
  node: string,
  number: number,
): { files: ScoreFiles; digest: string | undefined } | undefined {
  const { start, baseScores, rounds } = campaign
  const round = rounds.get(number)
  if (round && awaitsScore(campaign, round, node))
    return { files: round.scores, digest: round.result?.parameters.digest }
  const base = start?.scoredBase ?? start
  if (number !== 0 || !base || 'problem' in base || !awaitsBaseScore(campaign, node)) return undefined
  return { files: baseScores, digest: base.parameters.digest }
}

export async function recordScore(campaign: Campaign, node: string, result: EvaluationResult): Promise<void> {
  const { round, samples, metrics, heldOutChanged: hasChanged } = result
  const message = validateEvaluation(result, getTrainer(campaign.plan))
  if (message !== undefined)
    return recordScoreFailure(campaign, node, { round, reason: 'EvaluationRefused', message })
  await campaign.lockedFor(node, async () => {
    const open = findOpenScores(campaign, node, round)
    if (open?.digest !== result.parametersDigest) return
    const { data } = DataReport.safeParse(result.data)
    const warnings = TrainerReport.safeParse(result.trainer).data?.warnings
    await open.files.add({ participant: node, samples, metrics, data, warnings, hasChanged }, result)
  })
  campaign.changedFor(node)
}

export async function recordScoreFailure(
  campaign: Campaign,
  node: string,
  reported: ParticipantFailure,
): Promise<void> {
  await campaign.lockedFor(node, async () => {
    const failure = { ...limitCause(reported), round: campaign.current?.number ?? 0 }
    const open = findOpenScores(campaign, node, reported.round)
    await open?.files.add({ participant: node, samples: 0, metrics: {}, failure })
  })
  campaign.changedFor(node)
}
