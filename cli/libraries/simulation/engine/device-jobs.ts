// Turns an assignment into the job that a training pod would create, and runs it on the trainer pool.
import { type GraphWork, type Work, usesModel } from '#edge-agent/trainer/participant/assignments.ts'
import type { BaseComparison } from '#edge-agent/trainer/participant/base-comparison.ts'
import type { ClientState } from '#edge-agent/trainer/outbox/client-state.ts'
import {
  getEvaluationSettings,
  getDataSettings,
  getTrainSettings,
} from '#edge-agent/trainer/participant/job-settings.ts'
import type { ModelFiles, TrainJobResult } from '#edge-agent/trainer/jobs.ts'
import { getAssignedType, type CampaignType } from '#federation/campaign-types.ts'
import { answerQuery } from '#edge-agent/trainer/participant/queries.ts'
import type { BlobStore } from '#federation/coordinator/store/blobs.ts'
import type {
  Blob,
  CompiledGraphs,
  InitialEvaluation,
  ParticipantMessage,
} from '#federation/wire/generated/tributary.ts'
import { resolveFiles } from '#edge-agent/trainer/participant/graph-files.ts'
import { evaluateInitial } from '#edge-agent/trainer/participant/initial-evaluation.ts'
import { checkWork } from '#edge-agent/trainer/privacy/check-work.ts'
import { discloseTraining } from '#edge-agent/trainer/privacy/disclosure.ts'
import type { Protection } from '#federation/privacy/settings.ts'
import type { SimulatedSecrets } from './secrets.ts'
import type { TrainerPool } from './trainer-pool.ts'

export interface WorkContext {
  readonly device: string
  readonly pool: TrainerPool
  readonly blobs: BlobStore
  /** Client state that persists across rounds. */
  readonly state: ClientState
  /** Directory of finished updates that have not been sent yet. */
  readonly updateFolder: string
  /** Set only for a campaign with `privacy`. Clipping and maxSamples alone need nothing from a device. */
  readonly protection: Protection | undefined
  readonly isEvaluator?: boolean
  readonly secrets: SimulatedSecrets
  readonly comparison: BaseComparison
  /** The device's evaluation from before round 1, until it is sent with the first regular evaluation. */
  readonly unsent: { initial?: InitialEvaluation | undefined }
}

/** An update, or the message that answers any other work. */
export type WorkAnswer = TrainJobResult | ParticipantMessage

export async function executeWork(
  work: Work,
  context: WorkContext,
  signal: AbortSignal,
): Promise<WorkAnswer> {
  signal.throwIfAborted()
  if (context.protection) checkWork(work, context.protection)
  if (usesModel(work)) return runGraphs(work, context, signal)
  return answerQuery({ trainer: context.pool, device: context.device }, work, signal)
}

async function runGraphs(
  { kind, value }: GraphWork,
  {
    device,
    pool,
    blobs,
    state,
    updateFolder,
    unsent,
    protection,
    secrets,
    isEvaluator,
    comparison,
  }: WorkContext,
  signal: AbortSignal,
): Promise<WorkAnswer> {
  // As on a pod, `privacy` rules out the statistics of metrics and the evaluation before round 1.
  const training = { ...required(value.training), ...(protection && { evaluation: undefined }) }
  const guarantee = protection?.guarantee
  if (kind === 'train') {
    await state.open()
    await state.dropPending()
  }
  const parametersDigest = required(value.parameters).digest
  const parts = {
    device,
    graphs: getModelFiles(getAssignedType(training), required(value.graphs), blobs),
    parameters: blobs.path(parametersDigest),
    ...getDataSettings(training),
    state: await state.vectors(),
    ...(guarantee?.type === 'Rows' && {
      rows: { guarantee, secret: secrets.derive(kind, device, value.round), measuresNorms: true as const },
    }),
  }
  const settings = getEvaluationSettings(training)
  if (kind === 'evaluate') {
    const ofRole = isEvaluator ? { isEvaluator } : { form: { ranges: value.ranges?.values } }
    const job = { kind, ...parts, ...settings, ...ofRole }
    const evaluated = await pool.evaluate(job, signal)
    const fetch = ({ digest }: Blob) => Promise.resolve(blobs.path(digest))
    const request = value.base && {
      trainer: pool,
      base: value.base,
      published: value.published,
      fetch,
      job,
      evaluated,
      signal,
    }
    // As on a pod, a failure of the comparison does not fail the evaluation.
    const compared = request && (await comparison.compare(request).catch(() => undefined))
    const result = { ...evaluated, initial: unsent.initial, comparison: compared }
    unsent.initial = undefined
    return { kind: { $case: 'evaluation', value: { round: value.round, parametersDigest, ...result } } }
  }
  const job = {
    kind,
    ...parts,
    ...getTrainSettings(value, training, device),
    serverControl: value.serverControl && blobs.path(value.serverControl.digest),
    stateFolder: state.folder,
    outputFolder: updateFolder,
    outputName: getUpdateFileName(device, value.round),
  }
  // As on a pod, a failure of this evaluation does not fail training.
  unsent.initial ??= await evaluateInitial(pool, job, settings.evaluation, signal).catch(() => undefined)
  const result = await pool.train(job, signal)
  return protection
    ? { ...discloseTraining(result, protection), gradientNorms: result.gradientNorms }
    : result
}

export function getUpdateFileName(device: string, round: number): string {
  return `${device}.${round}.update`
}

export function getModelFiles(type: CampaignType, graphs: CompiledGraphs, blobs: BlobStore): ModelFiles {
  return resolveFiles(type, graphs, ({ digest }) => blobs.path(digest))
}

function required<Value>(value: Value | undefined): Value {
  if (value === undefined) throw new Error('unreachable: incomplete assignment from the hub')
  return value
}
