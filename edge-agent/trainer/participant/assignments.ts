// Decides how a participant reacts to an assignment. The newest assignment wins, and repeats are harmless.
import type {
  Assignment,
  EvaluateAssignment,
  ParticipantMessage,
  StatisticsAssignment,
  SurveyAssignment,
  TrainAssignment,
} from '#federation/wire/generated/tributary.ts'
import { WAITING_IDLE_REASONS } from '#federation/wire/protocol.ts'

export type Work = GraphWork | DataQuery

/** Work that needs only the node's data. */
export type DataQuery =
  | { readonly kind: 'survey'; readonly value: SurveyAssignment }
  | { readonly kind: 'statistics'; readonly value: StatisticsAssignment }

/** Work that needs the campaign's compiled graphs. */
export type GraphWork =
  | { readonly kind: 'train'; readonly value: TrainAssignment }
  | { readonly kind: 'evaluate'; readonly value: EvaluateAssignment }

export const usesModel = (work: Work): work is GraphWork => work.kind === 'train' || work.kind === 'evaluate'

export interface WorkOutcome {
  readonly key: string
  readonly deadlineUnixMs: number
  /** The reply to send on the stream. Absent after successful training, because the upload is the reply. */
  readonly message?: ParticipantMessage
}

export interface ParticipantState {
  /** Key of the work in progress. */
  readonly running?: string
  readonly answered?: WorkOutcome
}

export type Reaction =
  | { readonly kind: 'carryOn' }
  | { readonly kind: 'start'; readonly key: string; readonly work: Work }
  | { readonly kind: 'repeatAnswer'; readonly message: ParticipantMessage }
  | { readonly kind: 'stop'; readonly reason: string }
  | { readonly kind: 'finish'; readonly reason: string }

export function decideReaction(state: ParticipantState, assignment: Assignment): Reaction {
  const { kind } = assignment
  switch (kind?.$case) {
    case 'idle': {
      const { reason } = kind.value
      return WAITING_IDLE_REASONS.has(reason) ? { kind: 'carryOn' } : { kind: 'stop', reason }
    }
    case 'finished':
      return { kind: 'finish', reason: kind.value.reason }
    case 'train':
    case 'evaluate':
    case 'survey':
    case 'statistics':
      return reactToWork(state, { kind: kind.$case, value: kind.value } as Work)
    case 'parent':
      // A change of parent does not affect the current work.
      return { kind: 'carryOn' }
    case undefined:
      // This case is an assignment kind that a newer hub has added.
      return { kind: 'stop', reason: 'this version does not support the assignment kind' }
  }
}

function reactToWork({ running, answered }: ParticipantState, work: Work): Reaction {
  const key = workKey(work)
  if (running === key) return { kind: 'carryOn' }
  // A new deadline means a new attempt at the round, so failed work is retried.
  const sameAttempt = answered?.key === key && answered.deadlineUnixMs === work.value.deadlineUnixMs
  if (running !== undefined || !sameAttempt) return { kind: 'start', key, work }
  return answered.message ? { kind: 'repeatAnswer', message: answered.message } : { kind: 'carryOn' }
}

/** Assignments have the same key if the same result satisfies both. Deadline and evaluation settings are ignored. */
export function workKey(work: Work): string {
  if (work.kind === 'survey') return JSON.stringify([work.kind, work.value.round, work.value.minimumSamples])
  if (work.kind === 'statistics') return JSON.stringify([work.kind, work.value.round, work.value.request])
  const { round, graphs, parameters, training } = work.value
  return JSON.stringify([
    work.kind,
    round,
    [graphs?.manifest?.digest, graphs?.trainingStep?.digest, graphs?.evaluation?.digest],
    // The base digest is omitted if there is no such file, so that keys stored by older releases still match.
    ...(graphs?.base ? [graphs.base.digest] : []),
    [graphs?.personalManifest?.digest, graphs?.personalTrainingStep?.digest],
    parameters?.digest,
    training && [
      training.epochs,
      training.learningRate,
      training.seed,
      training.holdoutFraction,
      training.holdoutSplit,
    ],
    work.kind === 'train' && [
      work.value.serverControl?.digest,
      work.value.measureInitialLoss,
      work.value.transfer,
    ],
  ])
}
