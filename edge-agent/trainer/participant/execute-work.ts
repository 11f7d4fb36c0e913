// Executes an assignment: downloads its blobs, trains or evaluates, and uploads the update. After a restart or a change
// of parent, a finished update is resent, not retrained.
import { dirname, join } from 'node:path'

import type {
  EvaluateAssignment,
  EvaluationResult,
  LocalTraining,
  ParticipantMessage,
  TrainAssignment,
} from '#federation/wire/generated/tributary.ts'

import { type Work, usesModel } from './assignments.ts'
import type { BaseComparison, ComparisonRequest } from './base-comparison.ts'
import { describeDataFreeError } from '#util/redact-errors.ts'
import { digestTraining } from '#federation/wire/training-digest.ts'
import { hasHeldOutChanged } from './held-out-file.ts'
import { evaluateInitial, InitialEvaluationFile } from './initial-evaluation.ts'
import {
  getContainerSettings,
  getEvaluationSettings,
  getTrainSettings,
  getDataSettings,
} from './job-settings.ts'
import { readMetrics, saveMetrics } from './metrics-file.ts'
import type { EvaluateJob, ModelFiles, TrainJob, TrainerProgress, Trainer } from '../jobs.ts'
import type { FinishedUpdate } from '../outbox/outbox.ts'
import { type DownloadContext, fetchBlob, prepare, type Prepared } from './prepare-work.ts'
import { answerQuery } from './queries.ts'
import { isStateLost, type StateFacts, StateLossFile } from './state-loss.ts'
import { type SendContext, submitUpdate, recoverLastUpdate } from '../outbox/submit-update.ts'
import type { StoredUpdate, UnsettledUpdates } from '../outbox/unsettled.ts'
import { TrainingFailure } from '#federation/wire/training-failures.ts'

export interface WorkContext extends SendContext, DownloadContext {
  readonly trainer: Trainer<ModelFiles>
  readonly unsettled: UnsettledUpdates
  /** Whether updates may have gone to an edge controller. Such updates are lost if the controller is lost. */
  readonly hasSeenController: () => boolean
  /** Reports the stored updates to the current parent. */
  readonly reportKept: () => void
  /** Makes the outbox's update count as released. */
  readonly recordUpdate?: () => Promise<void>
  /** See SplitOptions. */
  readonly retrains?: boolean | undefined
  /** See GraphJob. A site refuses a survey or a Statistics task whose own minimum is lower. */
  readonly minCount?: number | undefined
  /** See TrainOptions. */
  readonly isEvaluator?: boolean | undefined
  /** Absent under a guarantee, which pays for no second evaluation. */
  readonly comparison?: BaseComparison | undefined
  /** Sends a best-effort message. */
  readonly notify: (message: ParticipantMessage) => void
}

export async function executeWork(
  context: WorkContext,
  work: Work,
  key: string,
  signal: AbortSignal,
): Promise<ParticipantMessage | undefined> {
  if (context.isEvaluator) return await score(context, work, signal)
  if (!usesModel(work)) return await answerQuery(context, work, signal)
  if (work.kind === 'evaluate') return await evaluate(context, work.value, signal)
  const campaignKey = `${context.campaign} ${key}`
  const found = await findFinished(context, work.value, campaignKey)
  const stored = found ?? (await train(context, work.value, campaignKey, signal))
  await context.recordUpdate?.()
  await submitUpdate(context, { ...stored, neverSent: found === undefined }, signal)
  return undefined
}

/** Finds a finished update for this assignment, even if a different parent originally assigned the work. */
async function findFinished(
  { outbox, unsettled }: WorkContext,
  { round, parameters }: TrainAssignment,
  key: string,
): Promise<StoredUpdate | undefined> {
  const update = await outbox.find(key)
  if (update) return { update, path: outbox.path(update) }
  return await unsettled.find(round, parameters?.digest ?? '')
}

/** Copies the outbox's update before it is replaced, because the hub or a controller may still request it. */
async function retainLastUpdate(
  { outbox, unsettled, hasSeenController }: WorkContext,
  round: number,
): Promise<void> {
  const last = hasSeenController() ? await outbox.newest() : undefined
  if (!last || last.round === round || !unsettled.isUnsettled(last.round)) return
  const update = await outbox.find(last.key)
  if (update) await unsettled.store({ update, path: outbox.path(update) })
}

async function train(
  context: WorkContext,
  assignment: TrainAssignment,
  key: string,
  signal: AbortSignal,
): Promise<StoredUpdate> {
  const { round } = assignment
  await recoverLastUpdate(context, signal)
  await context.state.dropPending()
  await retainLastUpdate(context, round)
  const prepared = await prepare(context, assignment, signal)
  const { training, serverControl, parametersDigest } = prepared
  const file = `${round}.update`
  const job: TrainJob<ModelFiles> = {
    kind: 'train',
    ...(await getCommonJobFields(context, prepared)),
    ...getTrainSettings(assignment, training, context.node),
    serverControl,
    stateFolder: context.state.folder,
    outputFolder: context.outbox.folder,
    outputName: file,
  }
  if (round === 1) await recordInitial(context, job, training, signal)
  const report = (progress: TrainerProgress) => {
    context.notify({ kind: { $case: 'progress', value: { round, ...progress } } })
  }
  const { metrics, ...answer } = await context.trainer.train(job, report, signal)
  await recordStateLoss(context, assignment, { read: job.state, written: answer.state })
  const signed = context.masker && { training: digestTraining(assignment) }
  const update: FinishedUpdate = { round, parameters: parametersDigest, key, file, ...answer, ...signed }
  if (metrics) await saveMetrics(getMetricsPath(context), update, metrics)
  await context.outbox.put(update)
  context.reportKept()
  context.log.info(
    { round, samples: update.samples, loss: update.loss, bytes: update.size },
    'training finished',
  )
  return { update, path: context.outbox.path(update) }
}

function getMetricsPath({ blobFolder }: WorkContext): string {
  return join(dirname(blobFolder), 'update-metrics.json')
}

function openStateLoss({ blobFolder, campaign }: WorkContext): StateLossFile {
  return new StateLossFile(join(dirname(blobFolder), 'state-loss.json'), campaign)
}

/** Call before the outbox replaces the previous update. */
async function recordStateLoss(
  context: WorkContext,
  { round, hasContributed = false }: TrainAssignment,
  state: Pick<StateFacts, 'read' | 'written'>,
): Promise<void> {
  const previous = (await context.outbox.newest())?.state
  if (!isStateLost({ hasContributed, previous, ...state })) return
  context.log.warn({ round }, 'local state is missing or corrupt; trained without it')
  await openStateLoss(context).save(round)
}

function openInitial({ blobFolder, campaign }: WorkContext): InitialEvaluationFile {
  return new InitialEvaluationFile(join(dirname(blobFolder), 'initial.json'), campaign)
}

/** Rejects only on abort. */
async function recordInitial(
  context: WorkContext,
  job: TrainJob<ModelFiles>,
  training: LocalTraining,
  signal: AbortSignal,
): Promise<void> {
  const file = openInitial(context)
  try {
    if (await file.exists()) return
    const result = await evaluateInitial(
      context.trainer,
      job,
      getEvaluationSettings(training).evaluation,
      signal,
    )
    if (result) await file.save(result)
  } catch (error) {
    signal.throwIfAborted()
    context.log.warn(
      { error: describeDataFreeError(error) },
      'failed to evaluate the initial parameters; training anyway',
    )
  }
}

async function evaluate(
  context: WorkContext,
  assignment: EvaluateAssignment,
  signal: AbortSignal,
): Promise<ParticipantMessage> {
  const { round } = assignment
  // The local parameters must reflect the last accepted update.
  await recoverLastUpdate(context, signal)
  const prepared = await prepare(context, assignment, signal)
  const job: EvaluateJob<ModelFiles> = {
    kind: 'evaluate',
    ...(await getCommonJobFields(context, prepared)),
    ...getEvaluationSettings(prepared.training),
    digestsHeldOut: true,
    form: { ranges: assignment.ranges?.values },
  }
  const outcome = await context.trainer.evaluate(job, signal)
  const { warnings = [], heldOutDigest, ...evaluated } = outcome
  const report = {
    ...(await buildTrainerReport(context, warnings)),
    ...(await compareWithBase(context, assignment, { job, evaluated: outcome, signal })),
  }
  const result = { ...evaluated, ...report, ...(await reportChange(context, 'held-out.json', heldOutDigest)) }
  const answer = result.data
    ? { ...result, data: await openStateLoss(context).annotate(result.data) }
    : result
  const { parametersDigest } = prepared
  const initial = await openInitial(context)
    .take(round)
    .catch((error: unknown) => {
      context.log.warn({ error: describeDataFreeError(error) }, 'failed to attach the initial evaluation')
      return undefined
    })
  return {
    kind: { $case: 'evaluation', value: { round, parametersDigest, ...answer, ...(initial && { initial }) } },
  }
}

/** Rejects only on abort. */
async function compareWithBase(
  context: WorkContext,
  { base, published }: EvaluateAssignment,
  request: Pick<ComparisonRequest, 'job' | 'evaluated' | 'signal'>,
): Promise<Pick<EvaluationResult, 'comparison'>> {
  if (!base || !context.comparison) return {}
  const { trainer, log } = context
  // Of the blobs of earlier assignments, only keptParameters and `published` stay in their folder.
  const baseFolder = base.graphs ? join(dirname(context.blobFolder), 'base') : context.blobFolder
  const fetch: ComparisonRequest['fetch'] = async (blob) => {
    const blobFolder = blob === published ? context.blobFolder : baseFolder
    return await fetchBlob({ ...context, blobFolder }, blob, request.signal)
  }
  try {
    return { comparison: await context.comparison.compare({ ...request, trainer, base, published, fetch }) }
  } catch (error) {
    request.signal.throwIfAborted()
    log.warn({ error: describeDataFreeError(error) }, 'failed to compare with the base version')
    return {}
  }
}

/** An evaluator scores the global model alone. */
async function score(context: WorkContext, work: Work, signal: AbortSignal): Promise<ParticipantMessage> {
  if (work.kind !== 'evaluate' || work.value.training?.holdoutFraction !== 1)
    throw new TrainingFailure('AssignmentRejected', `the node is an evaluator, but was asked to ${work.kind}`)
  // A change of its labels can give a node the other role.
  const trained = context.outbox.newestRound
  if (trained !== undefined)
    throw new TrainingFailure(
      'EvaluatorHasTrained',
      `the node trained in round ${trained}, so the model may have seen its rows: create the campaign again`,
    )
  const prepared = await prepare(context, work.value, signal)
  const { round, parametersDigest, training } = prepared
  const job: EvaluateJob<ModelFiles> = {
    kind: 'evaluate',
    ...(await getCommonJobFields(context, prepared)),
    ...getEvaluationSettings(training),
    state: {},
    digestsHeldOut: true,
    isEvaluator: true,
  }
  const { warnings = [], heldOutDigest, ...evaluated } = await context.trainer.evaluate(job, signal)
  const result = {
    ...evaluated,
    ...reportWarnings(warnings),
    ...(await reportChange(context, 'scored.json', heldOutDigest)),
  }
  return { kind: { $case: 'evaluation', value: { round, parametersDigest, ...result } } }
}

async function reportChange(
  { blobFolder, campaign }: WorkContext,
  file: string,
  digest: string | undefined,
): Promise<Pick<EvaluationResult, 'heldOutChanged'>> {
  const path = join(dirname(blobFolder), file)
  return digest !== undefined && (await hasHeldOutChanged(path, campaign, digest))
    ? { heldOutChanged: true }
    : {}
}

async function buildTrainerReport(
  context: WorkContext,
  warnings: string[],
): Promise<Pick<EvaluationResult, 'trainer'>> {
  const update = await context.outbox.newest()
  const metrics = update && (await readMetrics(getMetricsPath(context), update))
  return metrics ? { trainer: { round: update.round, ...metrics, warnings } } : reportWarnings(warnings)
}

function reportWarnings(warnings: string[]): Pick<EvaluationResult, 'trainer'> {
  return warnings.length === 0 ? {} : { trainer: { round: 0, training: {}, received: {}, warnings } }
}

async function getCommonJobFields(
  { state, node, retrains, minCount }: WorkContext,
  { round, graphs, parameters, training }: Prepared,
) {
  return {
    graphs,
    parameters,
    learningRate: training.learningRate,
    ...getDataSettings(training),
    retrains,
    minCount,
    ...getContainerSettings(round, training, node),
    state: await state.vectors(),
  }
}
