// Turns an assignment into the job that a training pod would create, and runs it on the trainer pool.
import type { GraphWork, Work } from '#edge-agent/train/assignments.ts'
import type { ClientState } from '#edge-agent/train/client-state.ts'
import { splitSettings, trainSettings } from '#edge-agent/train/job-settings.ts'
import type { EvaluateAnswer, GraphFiles, TrainAnswer } from '#edge-agent/train/jobs.ts'
import type { Summary } from '#federation/survey/summary.ts'
import type { BlobStore } from '#federation/coordinator/store/blobs.ts'
import type { CompiledGraphs } from '#federation/wire/generated/tributary.ts'
import { graphFiles as filesOf } from '#edge-agent/train/graph-files.ts'
import type { Crew } from './crew.ts'

export interface Workplace {
  readonly device: string
  readonly crew: Crew
  readonly blobs: BlobStore
  /** Client state that persists across rounds. */
  readonly state: ClientState
  /** Holds finished updates until they are sent. */
  readonly updateFolder: string
}

export type WorkAnswer = TrainAnswer | EvaluateAnswer | SurveyAnswer

interface SurveyAnswer {
  readonly summary: Summary
}

export async function carryOut(work: Work, place: Workplace, signal: AbortSignal): Promise<WorkAnswer> {
  signal.throwIfAborted()
  if (work.kind !== 'survey') return runGraphs(work, place, signal)
  const { training, minimumSamples, columns } = work.value
  const settings = { minimumSamples, columns, ...splitSettings(required(training)) }
  const job = { kind: work.kind, device: place.device, ...settings }
  return { summary: await place.crew.survey(job, signal) }
}

async function runGraphs(
  { kind, value }: GraphWork,
  { device, crew, blobs, state, updateFolder }: Workplace,
  signal: AbortSignal,
): Promise<TrainAnswer | EvaluateAnswer> {
  const training = required(value.training)
  if (kind === 'train') {
    await state.open()
    await state.dropPending()
  }
  const parts = {
    device,
    graphs: graphFiles(required(value.graphs), blobs),
    parameters: blobs.path(required(value.parameters).digest),
    ...splitSettings(training),
    state: await state.vectors(),
  }
  if (kind === 'evaluate') return crew.evaluate({ kind, ...parts }, signal)
  const job = {
    kind,
    ...parts,
    ...trainSettings(value, training, device),
    serverControl: value.serverControl && blobs.path(value.serverControl.digest),
    stateFolder: state.folder,
    outputFolder: updateFolder,
    outputName: updateName(device, value.round),
  }
  return crew.train(job, signal)
}

/** File name of an update, unique across devices and rounds. */
export function updateName(device: string, round: number): string {
  return `${device}.${round}.update`
}

export function graphFiles(graphs: CompiledGraphs, blobs: BlobStore): GraphFiles {
  return filesOf(graphs, ({ digest }) => blobs.path(digest))
}

function required<Value>(value: Value | undefined): Value {
  if (value === undefined) throw new Error('unreachable: incomplete assignment from the hub')
  return value
}
