// The hub's campaign steps: compile the graphs, open the planned rounds, and merge each round's updates into the next
// round's parameters.
import { getPlanType } from '#federation/campaign-types.ts'
import {
  ModelRejectedError,
  type CompiledTraining,
  type CompileSettings,
} from '#federation/coordinator/compiler.ts'
import type { HubMetrics } from '#federation/coordinator/server/metrics.ts'
import { raceAbort } from '#util/sleep.ts'
import { getErrorMessage } from '#util/errors.ts'
import type {
  AttemptRecord,
  CampaignFailureRecord,
  ResultRecord,
} from '#federation/coordinator/store/records.ts'
import type { SpareFiles } from '#federation/coordinator/store/spare-files.ts'
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import type { MergedWithDeltas } from '#federation/coordinator/merging/deltas.ts'
import { IntegerOverflowError, SUM_OVERFLOW } from '#federation/coordinator/merging/integer-sum.ts'
import { parseTraining } from '#federation/coordinator/plan/plan.ts'
import { getEvaluatedVersion } from '#federation/coordinator/plan/task.ts'
import { GroupRunner, type GroupRunnerContext } from '#federation/coordinator/groups/runner.ts'
import { failOutdatedPods } from '#federation/coordinator/nodes/outdated-pods.ts'
import { findNewestResults } from '#federation/coordinator/summary/finished-rounds.ts'
import { describeLargestUpdate } from '#federation/coordinator/summary/largest-update.ts'
import { getHubType, getCompileSettings } from '../campaign-types/index.ts'
import type { MergeStepContext } from '../campaign-types/hub-type.ts'
import { limitWarnings } from './compile-warnings.ts'
import { trackMembers } from './results/members.ts'
import { prependOutliers } from './results/outliers.ts'
import { listSurveyOutliers, addRoundOutliers } from './results/round-outliers.ts'
import { dropFinalStatistics, dropStatistics } from './results/summarize-round.ts'
import { getRoundLog } from './round-log/round-log.ts'
import { skipMerge, validateVersion } from './tasks.ts'
import { selectEvaluators } from './evaluators.ts'
import { dropNoiseKeys } from '#federation/coordinator/merging/noise-key.ts'
import { getNodesGuarantee } from '#federation/coordinator/plan/protection.ts'
import { saveHistories } from './planning/history-file.ts'
import { needsEarlySizes, setEarlySizes } from './planning/sizes.ts'
import { checkEnough } from './zones/enough-updates.ts'
import { mayClose, mayMerge } from './permits.ts'
import { attemptToOpen } from './open-attempt.ts'
import type { Round } from '#federation/coordinator/campaign/round.ts'
import { dropMergedBytes } from '#federation/coordinator/merging/cleanup.ts'
import type { Stages } from '#federation/coordinator/campaign/stages.ts'
import { awaitsSurvey, type BaseVersion, beginTraining, validateSurvey } from './survey-phase.ts'
import { mixesColumns, planDataChecks, settleColumns } from './data-checks.ts'
import { putGraphs } from './put-graphs.ts'
import { compareWithBase } from './results/compare-with-base.ts'
import { summarizeScores } from './results/summarize-scores.ts'
import { compileScoredBase } from './scored-base.ts'
import { isSystemError } from './system-error.ts'

export interface HubStagesContext extends MergeStepContext, GroupRunnerContext {
  readonly spares: SpareFiles
  readonly metrics: HubMetrics
  /** Returns the `wanted` version if it exists, or else the served one. Undefined until the model is admitted. */
  readonly baseVersion: (modelUid: string, wanted: number) => BaseVersion | undefined
  /** Called once for each merged round. */
  readonly onMerge?: ((campaign: Campaign, round: Round) => void) | undefined
}

export class HubStages implements Stages {
  readonly mayClose = mayClose
  readonly #context: HubStagesContext
  readonly #groups: GroupRunner

  constructor(context: HubStagesContext) {
    this.#context = context
    this.#groups = new GroupRunner(context)
  }

  async prepare(campaign: Campaign): Promise<void> {
    const { clock } = this.#context
    const { plan } = campaign
    await dropNoiseKeys(campaign)
    await failOutdatedPods(campaign)
    await this.#groups.reconcile(campaign)
    await failOnZoneOverflow(campaign)
    await dropFinalStatistics(campaign)
    await saveHistories(campaign)
    checkEnough(campaign, clock.now())
    await compileScoredBase(campaign, this.#context)
    if (campaign.start) return beginTraining(campaign, clock)
    if (campaign.failure || plan.finished || !getPlanType(plan).needsModel) return
    const base = this.#context.baseVersion(plan.modelUid, getEvaluatedVersion(plan))
    if (base) await this.#prepareStart(campaign, base)
  }

  async #prepareStart(campaign: Campaign, base: BaseVersion): Promise<void> {
    const { blobs, clock } = this.#context
    // The version may be pruned while it is compiled.
    if (!awaitsSurvey(campaign, base, clock)) await this.#start(campaign, base).finally(blobs.pin(base))
    else if (needsEarlySizes(campaign)) await this.#measure(campaign, base).finally(blobs.pin(base))
  }

  /** The sizes decide which nodes are surveyed, and the survey does not change them. */
  async #measure(campaign: Campaign, base: BaseVersion): Promise<void> {
    const { blobs } = this.#context
    const settings = getCompileSettings(campaign.plan, base)
    const configuration = JSON.stringify({
      ...parseTraining(campaign.plan.training),
      classWeights: undefined,
    })
    const compiled = await this.#compile(campaign, base, { ...settings, configuration })
    if (compiled) {
      const graphs = await putGraphs(blobs, compiled)
      const parameters = await blobs.put(compiled.parameters)
      setEarlySizes(campaign, { ...compiled, graphs, parameters })
    }
    campaign.changed()
  }

  async #start(campaign: Campaign, base: BaseVersion): Promise<void> {
    const { blobs, clock } = this.#context
    const survey = campaign.survey?.statistics()
    const problem = survey ? validateSurvey(campaign, survey, base) : validateVersion(campaign, base)
    if (problem) {
      await campaign.locked(() => campaign.saveFailure(problem))
      campaign.changed()
      return
    }
    const compiled = await this.#compile(campaign, base, getCompileSettings(campaign.plan, base, survey))
    const keepsScales = base.unlearnt !== undefined && !getPlanType(campaign.plan).replacesModel
    if (compiled) {
      await blobs.hold(async () => {
        const record = {
          baseVersion: base.version,
          baseDigest: base.digest,
          graphs: await putGraphs(blobs, compiled),
          parameters: await blobs.put(compiled.parameters),
          trainableCount: compiled.trainableCount,
          ...(compiled.sumLength !== undefined && { sumLength: compiled.sumLength }),
          ...(compiled.maxRounds !== undefined && { maxRounds: compiled.maxRounds }),
          tensors: [...compiled.tensors],
          localRanges: [...(compiled.localRanges ?? [])],
          ...(compiled.model && { model: await blobs.put(compiled.model) }),
          ...(survey && { survey, outliers: listSurveyOutliers(campaign, base, keepsScales) }),
          checks: planDataChecks(campaign, base),
          ...limitWarnings(campaign, base, compiled),
          ...(compiled.podBytes !== undefined && { podBytes: Math.ceil(compiled.podBytes) }),
        }
        await campaign.locked(() => campaign.saveStart(record))
      })
      await beginTraining(campaign, clock)
    }
    campaign.changed()
  }

  attemptToOpen(campaign: Campaign, nowMs: number): AttemptRecord | undefined {
    return attemptToOpen(campaign, nowMs, this.#context.published(campaign))
  }

  async afterCommit(campaign: Campaign, round: Round): Promise<boolean> {
    const { blobs, metrics, clock, logger, spares } = this.#context
    const { merge } = getHubType(campaign.plan)
    if (!merge) {
      await skipMerge(campaign, round, clock.now())
      return true
    }
    if (!(await mayMerge(campaign, round))) return false
    await this.#groups.reconcile(campaign)
    const stopTimer = metrics.mergeSeconds.startTimer()
    try {
      await blobs.hold(async () => {
        const result = await merge(campaign, round, this.#context)
        await campaign.locked(() => recordResult(campaign, round, { ...result, mergedMs: clock.now() }))
      })
    } catch (error) {
      if (!(error instanceof RangeError)) throw error
      // Fail the campaign: merging is deterministic, so a retry would diverge too.
      logger.warn({ err: error, campaign: campaign.uid, round: round.number }, 'merge diverged')
      await campaign.locked(() => campaign.saveFailure(explainFailedMerge(campaign, round, error)))
      await dropNoiseKeys(campaign)
      return true
    }
    stopTimer()
    this.#context.onMerge?.(campaign, round)
    await dropNoiseKeys(campaign)
    await dropMergedBytes(campaign, round, spares)
    return true
  }

  async close(campaign: Campaign, round: Round, closedMs: number): Promise<void> {
    const sent = campaign.sent.read()
    const outliers = prependOutliers(await settleColumns(campaign, round), addRoundOutliers(campaign, round))
    const summaries = await getHubType(campaign.plan).summarize(campaign, round, this.#context.createNoiseKey)
    const scores = await summarizeScores(campaign, round, summaries.participation)
    const comparison = await compareWithBase(campaign, round)
    const summary = { ...summaries.summary, ...(scores && { scores }), ...(comparison && { comparison }) }
    const mixed = mixesColumns(campaign, round.number) && {
      summary: { evaluations: summary.evaluations, metrics: {} },
      noMetrics: 'some nodes had other columns, so its results do not count',
    }
    const results = { ...summaries, summary, ...mixed, outliers, ...trackMembers(campaign, round) }
    await round.save('closed', { closedMs, results, sent })
    campaign.sent.subtract(sent)
    await getRoundLog(campaign, this.#context.logger).update()
    await dropStatistics(round)
  }

  /**
   * If the model or plan is at fault, a retry cannot help. This method then fails the campaign and returns undefined.
   */
  async #compile(
    campaign: Campaign,
    base: BaseVersion,
    settings: CompileSettings,
  ): Promise<CompiledTraining | undefined> {
    const { compiler, blobs } = this.#context
    try {
      const { signal, uid } = campaign
      const compiled = await raceAbort(compiler.compile(blobs.path(base.digest), settings, signal), signal)
      for (const warning of compiled.warnings ?? [])
        this.#context.logger.warn({ campaign: uid, warning }, 'compiled the training graphs with a warning')
      return compiled
    } catch (error) {
      campaign.signal.throwIfAborted()
      if (isSystemError(error)) throw error
      this.#context.logger.warn({ err: error, campaign: campaign.uid }, 'failed to compile training graphs')
      const message = getErrorMessage(error)
      const reason = error instanceof ModelRejectedError ? error.reason : 'CompilerFailed'
      await campaign.locked(() => campaign.saveFailure({ reason, message }))
      return undefined
    }
  }
}

function explainFailedMerge({ plan }: Campaign, round: Round, error: RangeError): CampaignFailureRecord {
  const { message } = error
  if (error instanceof IntegerOverflowError) return { reason: SUM_OVERFLOW, message }
  if (getPlanType(plan).sumsIntegers) return { reason: 'MergeFailed', message }
  const suspects = getNodesGuarantee(plan) ? [] : (round.commit?.updates ?? [])
  return { reason: 'MergeDiverged', message: message + describeLargestUpdate(suspects) }
}

/** The zone's sum would overflow in every round, so going on would train without its nodes. */
async function failOnZoneOverflow(campaign: Campaign): Promise<void> {
  const { plan, presence, failure } = campaign
  if (failure || plan.finished || !getPlanType(plan).sumsIntegers) return
  for (const { name } of plan.tiers) {
    const report = presence.controllers.getReport(name)
    if (report?.problemReason !== SUM_OVERFLOW) continue
    const message = `zone ${name}: ${report.problemMessage}`
    await campaign.locked(() => campaign.saveFailure({ reason: SUM_OVERFLOW, message }))
    campaign.changed()
    return
  }
}

async function recordResult(
  campaign: Campaign,
  round: Round,
  merged: MergedWithDeltas & Pick<ResultRecord, 'mergedMs'>,
): Promise<void> {
  const evaluators = selectEvaluators(campaign, round)
  const evaluationDeadlineMs = merged.mergedMs + campaign.plan.evaluationDeadlineSeconds * 1000
  const values = findNewestResults(campaign)?.form?.nextRanges
  await round.save('result', {
    ...merged,
    evaluationDeadlineMs,
    evaluators,
    ...(values && { ranges: { values } }),
  })
}
