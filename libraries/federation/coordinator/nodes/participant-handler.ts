// Handles a training pod's connection on any transport: records its reports and computes its assignments.
import type { WithCryptography } from '#federation/privacy/masking/cryptography.ts'
import { RELEASE } from '#federation/releases.ts'
import type {
  Assignment,
  KeptUpdate,
  KeptUpdates,
  ParticipantHello,
  ParticipantMessage,
} from '#federation/wire/generated/tributary.ts'
import { WAITING_IDLE_REASONS } from '#federation/wire/protocol.ts'
import type { WallClock } from '#util/clock.ts'
import type { Campaign } from '../campaign/campaign.ts'
import { recordMaskMessage, type MaskMessage } from '../groups/messages.ts'
import { RETAINED_ROUNDS } from '../placement.ts'
import type { NodeRecord } from '../presence/presence.ts'
import { recordLateUpdates } from '../updates/accept-update.ts'
import { computeAssignment, withholdWork } from './assignment.ts'
import { recordEvaluation, recordFailure, recordSummary } from './node-reports.ts'
import { findObstacle } from './outdated-pods.ts'
import { lacksProtection } from './protected-pods.ts'
import { getEvaluators } from '../campaign/awaited-scores.ts'
import { assignScoring, recordScore, recordScoreFailure } from './evaluators.ts'

export interface ParticipantContext extends WithCryptography {
  readonly campaign: Campaign
  readonly node: string
  readonly clock: WallClock
}

export class ParticipantHandler {
  readonly #campaign: Campaign
  readonly #node: string
  readonly #clock: WallClock
  readonly #cryptography: ParticipantContext['cryptography']
  readonly #helloRound: number
  #lastAssignment = ''

  constructor({ campaign, node, clock, cryptography }: ParticipantContext, hello: ParticipantHello) {
    this.#campaign = campaign
    this.#node = node
    this.#clock = clock
    this.#cryptography = cryptography
    this.#helloRound = hello.round
    const { round, retrains, isEvaluator, softwareVersion: release } = hello
    const kept = sanitizeKeptUpdates(hello.kept)
    this.#updatePresence({
      stream: this,
      trainsFrom: round,
      kept,
      isParticipant: !isEvaluator,
      retrains,
      release,
    })
    const pod = { release, lacksProtection: lacksProtection(campaign.plan, hello) }
    if (release === RELEASE && !pod.lacksProtection) campaign.presence.unusualPods.delete(node)
    else campaign.presence.unusualPods.set(node, pod)
    this.#recordLeftController(hello)
  }

  get #isEvaluator(): boolean {
    return getEvaluators(this.#campaign.plan).has(this.#node)
  }

  /** Records an update as dropped if its pod reconnected too late to send it, so that the status shows the loss. */
  async recordIfLate(): Promise<void> {
    const round = this.#campaign.rounds.get(this.#helloRound)
    if (round) await recordLateUpdates(this.#campaign, round, this.#node)
  }

  async receive({ kind }: ParticipantMessage): Promise<void> {
    this.#updatePresence({})
    if (!this.#isEvaluator) await this.#receiveFromParticipant(kind)
    else if (kind?.$case === 'evaluation') await recordScore(this.#campaign, this.#node, kind.value)
    else if (kind?.$case === 'failure') await recordScoreFailure(this.#campaign, this.#node, kind.value)
  }

  async #receiveFromParticipant(kind: ParticipantMessage['kind']): Promise<void> {
    switch (kind?.$case) {
      case 'progress': {
        const { round, steps, totalSteps } = kind.value
        this.#updatePresence({ progress: { round, steps, totalSteps } })
        break
      }
      case 'kept':
        this.#updatePresence({ kept: sanitizeKeptUpdates(kind.value) })
        this.#campaign.changedFor(this.#node)
        break
      case 'evaluation':
        return recordEvaluation(this.#campaign, this.#node, kind.value)
      case 'failure':
        return recordFailure(this.#campaign, this.#node, kind.value)
      case 'summary':
        return recordSummary(this.#campaign, this.#node, kind.value)
      case 'hello':
        break
      default:
        return kind && this.#receiveMasking(kind)
    }
  }

  async #receiveMasking(kind: MaskMessage): Promise<void> {
    const campaign = this.#campaign
    const node = this.#node
    const sender = { campaign, node, stream: this, nowMs: this.#clock.now() }
    const message = await recordMaskMessage({ ...sender, cryptography: this.#cryptography }, kind)
    if (message !== undefined)
      await recordFailure(campaign, node, { round: kind.value.round, reason: 'MaskMessageRejected', message })
  }

  /** Returns the pod's assignment, or undefined if it has not changed since the last call. */
  nextAssignment(): Assignment | undefined {
    const assignment = this.#assign()
    const text = JSON.stringify(assignment)
    if (text === this.#lastAssignment) return undefined
    this.#lastAssignment = text
    const { presence } = this.#campaign
    const trainsFrom = nextTrainingRound(assignment, presence.get(this.#node).trainsFrom)
    const isTraining = assignment.kind?.$case === 'train'
    presence.update(this.#node, { trainsFrom, ...(isTraining && { assignedMs: this.#clock.now() }) })
    return assignment
  }

  #assign(): Assignment {
    if (this.#isEvaluator) return assignScoring(this.#campaign, this.#node)
    return findObstacle(this.#campaign, this.#node)
      ? withholdWork(this.#campaign)
      : computeAssignment(this.#campaign, this.#node)
  }

  /** @param silentMs how long the pod had already been silent when its stream ended */
  end(silentMs = 0): void {
    // A newer stream from the same pod may have replaced this one.
    if (this.#campaign.presence.get(this.#node).stream !== this) return
    this.#updatePresence({ stream: undefined, isParticipant: undefined }, silentMs)
    this.#campaign.presence.unusualPods.delete(this.#node)
    this.#campaign.changedFor(this.#node)
  }

  /** Records that the pod left an unresponsive edge controller. Ignored if that controller has been replaced. */
  #recordLeftController({ left }: ParticipantHello): void {
    const { presence } = this.#campaign
    const zone = presence.getZone(this.#node)
    if (zone && zone.name === left?.tier && zone.epoch === left.epoch)
      presence.controllers.recordUnreachable(this.#node, zone, this.#clock.now())
  }

  #updatePresence(changes: Partial<NodeRecord>, silentMs = 0): void {
    const { presence } = this.#campaign
    const nowMs = this.#clock.now()
    presence.update(this.#node, { ...changes, lastSeenMs: nowMs })
    presence.recordContact(this.#node, nowMs - silentMs)
  }
}

/** Returns the round that the pod trains for after this assignment, or 0 if the pod abandons its training. */
export function nextTrainingRound({ kind }: Assignment, before = 0): number {
  if (kind?.$case === 'train') return kind.value.round
  return kind?.$case === 'idle' && WAITING_IDLE_REASONS.has(kind.value.reason) ? before : 0
}

const MAX_ZONE_NAME_LENGTH = 253

/** Limits the size of the list of stored updates that a pod reports. */
export function sanitizeKeptUpdates(kept: KeptUpdates | undefined): KeptUpdate[] {
  const updates = (kept?.updates ?? []).slice(0, RETAINED_ROUNDS)
  return updates.filter(({ acceptedBy }) => (acceptedBy?.tier.length ?? 0) <= MAX_ZONE_NAME_LENGTH)
}
