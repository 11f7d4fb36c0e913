// Transport-independent handler for one training pod's connection. It records the pod's reports and computes its
// assignments.
import type {
  Assignment,
  KeptUpdate,
  KeptUpdates,
  ParticipantHello,
  ParticipantMessage,
} from '#federation/wire/generated/tributary.ts'
import { PATIENT_IDLE_REASONS } from '#federation/wire/names.ts'
import type { Campaign } from '../campaign/campaign.ts'
import type { Clock } from '../clock.ts'
import { HISTORY } from '../placement.ts'
import type { NodeRecord } from '../presence/presence.ts'
import { noteDropped } from '../updates/acceptance.ts'
import { assignmentFor } from './assignment.ts'
import { recordEvaluation, recordFailure, recordSummary } from './said-by-nodes.ts'

export interface Attending {
  readonly campaign: Campaign
  readonly node: string
  readonly clock: Clock
}

export class Attendance {
  readonly #campaign: Campaign
  readonly #node: string
  readonly #clock: Clock
  readonly #broughtRound: number
  #told = ''

  constructor({ campaign, node, clock }: Attending, hello: ParticipantHello) {
    this.#campaign = campaign
    this.#node = node
    this.#clock = clock
    this.#broughtRound = hello.round
    this.#note({ stream: this, trainsFrom: hello.round, kept: checkedKept(hello.kept) })
    this.#noteLeft(hello)
  }

  /** A pod that reconnects too late never sends its update, so record it as dropped for the status. */
  async noteLate(): Promise<void> {
    const round = this.#campaign.rounds.get(this.#broughtRound)
    if (round) await noteDropped(this.#campaign, round, this.#node)
  }

  async receive({ kind }: ParticipantMessage): Promise<void> {
    this.#note({})
    switch (kind?.$case) {
      case 'progress': {
        const { round, steps, totalSteps } = kind.value
        this.#note({ progress: { round, steps, totalSteps } })
        break
      }
      case 'kept':
        this.#note({ kept: checkedKept(kind.value) })
        this.#campaign.changedFor(this.#node)
        break
      case 'evaluation':
        return recordEvaluation(this.#campaign, this.#node, kind.value)
      case 'failure':
        return recordFailure(this.#campaign, this.#node, kind.value)
      case 'summary':
        return recordSummary(this.#campaign, this.#node, kind.value)
      case 'hello':
      case undefined:
    }
  }

  /** Returns the pod's assignment, or undefined if it has not changed since the last call. */
  news(): Assignment | undefined {
    const assignment = assignmentFor(this.#campaign, this.#node)
    const text = JSON.stringify(assignment)
    if (text === this.#told) return undefined
    this.#told = text
    const { presence } = this.#campaign
    const trainsFrom = trainsFromNow(assignment, presence.of(this.#node).trainsFrom)
    const isToTrain = assignment.kind?.$case === 'train'
    presence.note(this.#node, { trainsFrom, ...(isToTrain && { toldToTrainMs: this.#clock.now() }) })
    return assignment
  }

  end(): void {
    // A newer stream from the same pod may have replaced this one.
    if (this.#campaign.presence.of(this.#node).stream !== this) return
    this.#note({ stream: undefined })
    this.#campaign.changedFor(this.#node)
  }

  /** Records that the pod left an unresponsive edge controller. Ignored if that controller has been replaced. */
  #noteLeft({ left }: ParticipantHello): void {
    const { presence } = this.#campaign
    const zone = presence.zoneOf(this.#node)
    if (zone && zone.name === left?.tier && zone.epoch === left.epoch)
      presence.controllers.wasSilentTo(this.#node, zone, this.#clock.now())
  }

  #note(changes: Partial<NodeRecord>): void {
    this.#campaign.presence.note(this.#node, { ...changes, lastSeenMs: this.#clock.now() })
  }
}

/** The round that a pod trains for after this assignment, or 0 if it abandons its training. */
export function trainsFromNow({ kind }: Assignment, before = 0): number {
  if (kind?.$case === 'train') return kind.value.round
  return kind?.$case === 'idle' && PATIENT_IDLE_REASONS.has(kind.value.reason) ? before : 0
}

/** No valid zone name is longer. */
const MOST_ZONE_NAME = 253

/** Applies size limits to the retained updates that a pod reports. */
export function checkedKept(kept: KeptUpdates | undefined): KeptUpdate[] {
  const updates = (kept?.updates ?? []).slice(0, HISTORY)
  return updates.filter(({ acceptedBy }) => (acceptedBy?.tier.length ?? 0) <= MOST_ZONE_NAME)
}
