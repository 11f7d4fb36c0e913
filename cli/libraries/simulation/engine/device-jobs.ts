// Turns an assignment into the job that a training pod would create, and runs it on the trainer pool.
import type { GraphWork, Work } from '#edge-agent/trainer/participant/assignments.ts'
import type { ClientState } from '#edge-agent/trainer/outbox/client-state.ts'
import {
  getEvaluationSettings,
  getSplitSettings,
  getTrainSettings,
} from '#edge-agent/trainer/participant/job-settings.ts'
import type { EvaluateJobResult, GraphFiles, TrainJobResult } from '#edge-agent/trainer/jobs.ts'
import type { Summary } from '#federation/survey/summary.ts'
import type { BlobStore } from '#federation/coordinator/store/blobs.ts'
import type { CompiledGraphs, InitialEvaluation } from '#federation/wire/generated/tributary.ts'
import { resolveGraphFiles as filesOf } from '#edge-agent/trainer/participant/graph-files.ts'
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
  readonly secrets: SimulatedSecrets
  /** The device's evaluation from before round 1, until it is sent with the first regular evaluation. */
  readonly unsent: { initial?: InitialEvaluation | undefined }
}

export type WorkAnswer = TrainJobResult | EvaluateJobResult | SurveyAnswer

interface SurveyAnswer {
  readonly summary: Summary
}

export async function executeWork(
  work: Work,
  context: WorkContext,
  signal: AbortSignal,
): Promise<WorkAnswer> {
  signal.throwIfAborted()
  if (context.protection) checkWork(work, context.protection)
  if (work.kind === 'statistics')
    return context.pool.computeStatistics(
      { kind: work.kind, device: context.device, request: work.value.request },
      signal,
    )
  if (work.kind !== 'survey') return runGraphs(work, context, signal)
  const { training, minimumSamples, columns, labels } = work.value
  const settings = { minimumSamples, columns, labels, ...getSplitSettings(required(training)) }
  const job = { kind: work.kind, device: context.device, ...settings }
  return { summary: await context.pool.survey(job, signal) }
}

async function runGraphs(
  { kind, value }: GraphWork,
  { device, pool, blobs, state, updateFolder, unsent, protection, secrets }: WorkContext,
  signal: AbortSignal,
): Promise<TrainJobResult | EvaluateJobResult> {
  // As on a pod, `privacy` rules out the statistics of metrics and the evaluation before round 1.
  const training = { ...required(value.training), ...(protection && { evaluation: undefined }) }
  const guarantee = protection?.guarantee
  if (kind === 'train') {
    await state.open()
    await state.dropPending()
  }
  const parts = {
    device,
    graphs: getGraphFiles(required(value.graphs), blobs),
    parameters: blobs.path(required(value.parameters).digest),
    ...getSplitSettings(training),
    state: await state.vectors(),
    ...(guarantee?.type === 'Rows' && {
      rows: { guarantee, secret: secrets.derive(kind, device, value.round), measuresNorms: true as const },
    }),
  }
  const settings = getEvaluationSettings(training)
  if (kind === 'evaluate') {
    const result = {
      ...(await pool.evaluate(
        { kind, ...parts, ...settings, form: { ranges: value.ranges?.values } },
        signal,
      )),
      initial: unsent.initial,
    }
    unsent.initial = undefined
    return result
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

export function getGraphFiles(graphs: CompiledGraphs, blobs: BlobStore): GraphFiles {
  return filesOf(graphs, ({ digest }) => blobs.path(digest))
}

function required<Value>(value: Value | undefined): Value {
  if (value === undefined) throw new Error('unreachable: incomplete assignment from the hub')
  return value
}
