// Executes an assignment: downloads its blobs, trains or evaluates, and uploads the update. Blobs are cached while an
// assignment references them. After a restart or a change of parent, a finished update is resent, not retrained.
import { readdir, rm } from 'node:fs/promises'
import { basename, join } from 'node:path'

import { blobFile, DownloadRefused, downloadBlob } from '#federation/wire/download.ts'
import type {
  Blob,
  CompiledGraphs,
  EvaluateAssignment,
  LocalTraining,
  ParticipantMessage,
  SurveyAssignment,
  TrainAssignment,
} from '#federation/wire/generated/tributary.ts'
import type { VerifiedFiles } from '#federation/wire/verified-files.ts'
import { presentGraphs } from '#federation/wire/graphs.ts'

import type { Work } from './assignments.ts'
import { causeWithoutData } from './causes.ts'
import { required, TrainingFailure } from './failures.ts'
import { graphFiles } from './graph-files.ts'
import { splitSettings, trainSettings } from './job-settings.ts'
import type { EvaluateJob, GraphFiles, TrainJob, Trainer, TrainerProgress } from './jobs.ts'
import type { FinishedUpdate } from './outbox.ts'
import { parametersFromDeltas } from './parameters.ts'
import { type SendContext, retryLogger, send, settle } from './sending.ts'
import type { StoredUpdate, UnsettledUpdates } from './unsettled.ts'

export interface WorkContext extends SendContext {
  readonly trainer: Trainer
  readonly blobFolder: string
  readonly verified: VerifiedFiles
  readonly unsettled: UnsettledUpdates
  /** Whether updates may have gone to an edge controller, and could therefore be lost with it. */
  readonly hasMetControllers: () => boolean
  /** Reports the stored updates to the current parent. */
  readonly sayKept: () => void
  /** Sends a best-effort message. */
  readonly say: (message: ParticipantMessage) => void
}

/** An assignment whose blobs are all on disk, in the form that the trainer needs. */
interface Prepared {
  readonly graphs: GraphFiles
  readonly parameters: string
  readonly parametersDigest: string
  readonly training: LocalTraining
  readonly serverControl: string | undefined
}

export async function carryOut(
  context: WorkContext,
  work: Work,
  key: string,
  signal: AbortSignal,
): Promise<ParticipantMessage | undefined> {
  if (work.kind === 'survey') return await survey(context, work.value, signal)
  if (work.kind === 'evaluate') return await evaluate(context, work.value, signal)
  const campaignKey = `${context.campaign} ${key}`
  const found = await findFinished(context, work.value, campaignKey)
  const stored = found ?? (await train(context, work.value, campaignKey, signal))
  await send(context, { ...stored, neverSent: found === undefined }, signal)
  return undefined
}

/** Finds an already finished update for this assignment, whichever parent it was trained for. */
async function findFinished(
  { outbox, unsettled }: WorkContext,
  { round, parameters }: TrainAssignment,
  key: string,
): Promise<StoredUpdate | undefined> {
  const update = await outbox.find(key)
  if (update) return { update, path: outbox.path(update) }
  return await unsettled.find(round, parameters?.digest ?? '')
}

/** Saves the outbox's update before it is replaced, because a parent may still request it. */
async function keepLast({ outbox, unsettled, hasMetControllers }: WorkContext, round: number): Promise<void> {
  const last = hasMetControllers() ? await outbox.newest() : undefined
  if (!last || last.round === round || !unsettled.wants(last.round)) return
  const update = await outbox.find(last.key)
  if (update) await unsettled.keep({ update, path: outbox.path(update) })
}

async function train(
  context: WorkContext,
  assignment: TrainAssignment,
  key: string,
  signal: AbortSignal,
): Promise<StoredUpdate> {
  const { round } = assignment
  await settle(context, signal)
  await context.state.dropPending()
  await keepLast(context, round)
  const prepared = await prepare(context, assignment, signal)
  const { training, serverControl, parametersDigest } = prepared
  const file = `${round}.update`
  const job: TrainJob = {
    kind: 'train',
    ...(await jobParts(context, prepared)),
    ...trainSettings(assignment, training, context.node),
    serverControl,
    stateFolder: context.state.folder,
    outputFolder: context.outbox.folder,
    outputName: file,
  }
  const report = (progress: TrainerProgress) => {
    context.say({ kind: { $case: 'progress', value: { round, ...progress } } })
  }
  const answer = await context.trainer.train(job, report, signal)
  const update: FinishedUpdate = { round, parameters: parametersDigest, key, file, ...answer }
  await context.outbox.put(update)
  context.sayKept()
  context.log.info(
    { round, samples: update.samples, loss: update.loss, bytes: update.size },
    'training finished',
  )
  return { update, path: context.outbox.path(update) }
}

async function evaluate(
  context: WorkContext,
  assignment: EvaluateAssignment,
  signal: AbortSignal,
): Promise<ParticipantMessage> {
  const { round } = assignment
  // The local parameters must reflect the last accepted update.
  await settle(context, signal)
  const prepared = await prepare(context, assignment, signal)
  const job: EvaluateJob = { kind: 'evaluate', ...(await jobParts(context, prepared)) }
  const answer = await context.trainer.evaluate(job, signal)
  const { parametersDigest } = prepared
  return { kind: { $case: 'evaluation', value: { round, parametersDigest, ...answer } } }
}

async function survey(
  { trainer }: WorkContext,
  { round, training, minimumSamples, columns }: SurveyAssignment,
  signal: AbortSignal,
): Promise<ParticipantMessage> {
  const settings = splitSettings(required(training, 'training'))
  const answer = await trainer.survey({ kind: 'survey', minimumSamples, columns, ...settings }, signal)
  return { kind: { $case: 'summary', value: { round, ...answer } } }
}

async function jobParts({ state }: WorkContext, { graphs, parameters, training }: Prepared) {
  return {
    graphs,
    parameters,
    learningRate: training.learningRate,
    ...splitSettings(training),
    state: await state.vectors(),
  }
}

/** Downloads the blobs that the assignment references and deletes all others. */
async function prepare(
  context: WorkContext,
  assignment: TrainAssignment | EvaluateAssignment,
  signal: AbortSignal,
): Promise<Prepared> {
  const graphs: CompiledGraphs = required(assignment.graphs, 'graphs')
  const parameters = required(assignment.parameters, 'parameters')
  const training = required(assignment.training, 'training')
  const fetch = async (blob: Blob | undefined, field = 'delta') =>
    await fetchBlob(context, required(blob, field), signal)
  const { blobFolder, verified } = context
  const fetched: string[] = []
  for (const blob of Object.values(presentGraphs(graphs))) fetched.push(await fetch(blob))
  const files = graphFiles(graphs, (blob) => blobFile(blobFolder, blob))
  const place = { blobFolder, verified, manifest: files.manifest, fetch }
  const made = await parametersFromDeltas(parameters, assignment.deltas, place)
  const path = made ?? (await fetch(parameters, 'parameters'))
  const control = 'serverControl' in assignment ? assignment.serverControl : undefined
  const serverControl = control && (await fetch(control, 'server_control'))
  const kept = assignment.keptParameters && { digest: assignment.keptParameters, size: parameters.size }
  await keepOnly(context.blobFolder, [
    ...fetched,
    path,
    ...(serverControl ? [serverControl] : []),
    ...(kept ? [blobFile(blobFolder, kept)] : []),
  ])
  return { graphs: files, parameters: path, parametersDigest: parameters.digest, training, serverControl }
}

async function fetchBlob(context: WorkContext, blob: Blob, signal: AbortSignal): Promise<string> {
  const { http, random, blobFolder, verified } = context
  try {
    return await downloadBlob(blob, blobFolder, {
      http,
      signal,
      random,
      verified,
      maximumFruitlessAttempts: Infinity,
      onRetry: retryLogger(context.log, 'blob download'),
    })
  } catch (error) {
    if (!(error instanceof DownloadRefused)) throw error
    if (error.reason === 'DiskUnusable')
      throw new TrainingFailure('DiskUnusable', causeWithoutData(error.cause))
    throw new TrainingFailure('BlobRefused', error.message)
  }
}

async function keepOnly(folder: string, paths: readonly string[]): Promise<void> {
  const kept = new Set(paths.map((path) => basename(path)))
  for (const name of await readdir(folder)) {
    if (!kept.has(name)) await rm(join(folder, name), { force: true })
  }
}
