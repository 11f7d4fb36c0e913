// Sends reports to the hub. Progress is sent at most once per second. Each evaluation, failure and permanently rejected
// update is sent once per stream. Reports are idempotent, so a new stream resends them all.
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import { buildParticipantStates } from '#federation/coordinator/nodes/states.ts'
import type { Round } from '#federation/coordinator/campaign/round.ts'
import { toRequestError } from '#federation/coordinator/errors.ts'
import type { AggregatorMessage, Silences, TierReport } from '#federation/wire/generated/tributary.ts'
import type { Send } from '#federation/wire/stream.ts'
import type { WallClock } from '#util/clock.ts'
import { SerialQueue } from '#util/serial-queue.ts'

const MIN_INTERVAL_MS = 1_000
/** Transferred bytes go with the next report, but wait at most this long for one. */
const TRANSFER_INTERVAL_MS = 10_000

export interface Problem {
  readonly reason: string
  readonly message: string
}

export function buildZoneReport(campaign: Campaign, problem: Problem | undefined): TierReport {
  const { current } = campaign
  const { reason = '', message = '' } =
    campaign.blockers.current ?? problem ?? getQuorumProblem(current) ?? {}
  return {
    round: current?.number ?? 0,
    attempt: current?.attempt.attempt ?? 0,
    participants: buildParticipantStates(campaign),
    problemReason: reason,
    problemMessage: message,
    givenUp: listAbandonedNodes(campaign),
  }
}

/** Returns how long each disconnected participant has been silent. Time before this process started does not count. */
function measureSilences({ plan, presence, startedMs }: Campaign, nowMs: number): Silences {
  const silent = plan.participants.filter(({ node }) => !presence.isConnected(node))
  const measure = (node: string): number =>
    Math.max(0, Math.floor(nowMs - Math.max(presence.get(node).contactMs, startedMs)))
  return { milliseconds: Object.fromEntries(silent.map(({ node }) => [node, measure(node)])) }
}

/** A round that missed its quorum has no sum until the hub opens another attempt. */
function hasMissedQuorum(round: Round): boolean {
  return round.isShort() && !round.commit && !round.result
}

function getQuorumProblem(round: Round | undefined): Problem | undefined {
  if (!round || !hasMissedQuorum(round)) return undefined
  const { participants, minimumUpdates } = round.attempt
  // Every node of the zone has already sent its update or failure directly to the hub.
  if (participants.length === 0) return undefined
  const submitted = `${round.updates.size} of ${participants.length} nodes submitted an update`
  return { reason: 'QuorumNotReached', message: `${submitted}; the quorum of the zone is ${minimumUpdates}` }
}

/** Lists nodes that are no longer expected to send an update. Omits late nodes if the hub accepts late updates. */
function listAbandonedNodes({ current, hubRules }: Pick<Campaign, 'current' | 'hubRules'>): string[] {
  if (!current || current.isCollecting() || current.result) return []
  const isShort = hasMissedQuorum(current)
  if (!isShort && hubRules?.takesLate) return []
  // Updates forwarded in an earlier attempt may still be in flight.
  const handedOn = isShort ? new Set(current.attempt.handedOn) : current.updates
  const isAccountedFor = (node: string): boolean => handedOn.has(node) || current.isCutOff(node)
  return current.attempt.participants.filter((node) => !current.getFailure(node) && !isAccountedFor(node))
}

export function reportWithoutPlan({ reason, message }: Problem): AggregatorMessage {
  const nothing = { round: 0, attempt: 0, participants: [], givenUp: [] }
  return { kind: { $case: 'report', value: { ...nothing, problemReason: reason, problemMessage: message } } }
}

/** `tier` is the controller's name as it should appear in the message. */
export function toPlanProblem(error: unknown, tier: string): Problem {
  const { kind, reason, message } = toRequestError(error, tier)
  return kind === 'diskFull' ? { reason, message } : { reason: 'PlanNotFollowed', message: String(error) }
}

type KeyedMessage = [key: string, message: AggregatorMessage]

/** All per-node messages for the hub, each with a deduplication key. */
export function listNodeMessages({ rounds, current }: Pick<Campaign, 'rounds' | 'current'>): KeyedMessage[] {
  const newest = current?.number ?? 0
  return [...rounds.values()].flatMap((round) => [
    // The hub no longer waits for evaluations or failures of older rounds.
    ...(round.number >= newest - 1 ? listNodeResults(round) : []),
    ...listRejections(round),
  ])
}

/** Sent before the failures that they cause, so the hub has counted a rejection when the attempt ends. */
function listFaultyUpdates({ rejections }: Campaign): KeyedMessage[] {
  return rejections.listRecent().map((value) => {
    return [`${value.round}/${value.node}/${value.digest}`, { kind: { $case: 'rejection', value } }]
  })
}

function listNodeResults(round: Round): KeyedMessage[] {
  const { number, result } = round
  const evaluations = [...round.evaluations.values()].map(
    ({ participant: node, stored: _stored, zone: _zone, ratios: _ratios, ...payload }) => {
      const parametersDigest = result?.parameters.digest ?? ''
      const value = { node, result: { round: number, parametersDigest, ...payload } }
      const message: AggregatorMessage = { kind: { $case: 'evaluation', value } }
      return [`${number}/${node}/evaluation`, message] as KeyedMessage
    },
  )
  const failures = round.listFailures().map(({ participant: node, reason, message, ...failure }) => {
    const attempt = failure.during === 'training' ? failure.attempt : undefined
    const value = { node, failure: { round: number, reason, message }, attempt }
    const payload: AggregatorMessage = { kind: { $case: 'failure', value } }
    return [`${number}/${node}/${failure.during}/${failure.attempt}`, payload] as KeyedMessage
  })
  return [...evaluations, ...failures]
}

function listRejections({ number: round, dropped, conflicts }: Round): KeyedMessage[] {
  const late = [...dropped.keys()].map((node): KeyedMessage => {
    return [`${round}/${node}/dropped`, { kind: { $case: 'dropped', value: { node, round } } }]
  })
  const conflicting = [...conflicts.values()].map(
    ({ participant: node, accepted, refused }): KeyedMessage => {
      const value = { round, node, acceptedDigest: accepted, refusedDigest: refused }
      return [`${round}/${node}/conflict`, { kind: { $case: 'conflict', value } }]
    },
  )
  return [...late, ...conflicting]
}

/**
 * Returns a function that completes an evaluation with its statistics from disk, if it has any. That function returns
 * undefined once a later round has begun, because the hub would discard the evaluation.
 */
function getStatisticsLoader(
  campaign: Pick<Campaign, 'rounds' | 'current'>,
  { kind }: AggregatorMessage,
): (() => Promise<AggregatorMessage | undefined>) | undefined {
  if (kind?.$case !== 'evaluation' || !kind.value.result) return undefined
  const { node, result } = kind.value
  const round = campaign.rounds.get(result.round)
  if (!round?.evaluations.get(node)?.stored) return undefined
  return async () => {
    if (round !== campaign.current) return undefined
    const stored = await round.statistics.read(node).catch(() => UNREADABLE)
    return { kind: { $case: 'evaluation', value: { node, result: { ...result, ...stored } } } }
  }
}

const UNREADABLE = { statistics: { values: {}, withheld: 'DiskUnusable' } }

export class Reporter {
  readonly #campaign: Campaign
  readonly #problem: () => Problem | undefined
  readonly #clock: WallClock
  readonly #stopObserving: () => void
  #send: Send<AggregatorMessage> | undefined
  readonly #sentKeys = new Set<string>()
  readonly #reads = new SerialQueue()
  #reported = ''
  #throttle: NodeJS.Timeout | undefined
  #isDue = false
  /** By node, the bytes that the hub has not been told about. */
  readonly #transferred = new Map<string, number>()
  #transferTimer: NodeJS.Timeout | undefined

  constructor(campaign: Campaign, problem: () => Problem | undefined, clock: WallClock) {
    this.#clock = clock
    this.#campaign = campaign
    this.#problem = problem
    this.#stopObserving = campaign.observe(() => this.#schedule())
  }

  /** Attaches a new stream and resends everything on it. */
  attachStream(send: Send<AggregatorMessage>): void {
    this.#send = send
    this.#sentKeys.clear()
    this.#reported = ''
    this.#schedule()
  }

  /** Keeps the transferred bytes for the next stream. */
  detachStream(): void {
    this.#send = undefined
  }

  addTransferred(node: string, bytes: number): void {
    this.#transferred.set(node, (this.#transferred.get(node) ?? 0) + bytes)
    this.#transferTimer ??= setTimeout(() => this.#schedule(), TRANSFER_INTERVAL_MS).unref()
  }

  stop(): void {
    this.#stopObserving()
    clearTimeout(this.#transferTimer)
    clearTimeout(this.#throttle)
    this.#send = undefined
  }

  #schedule(): void {
    if (this.#throttle) {
      this.#isDue = true
      return
    }
    this.#isDue = false
    this.#throttle = setTimeout(() => {
      this.#throttle = undefined
      if (this.#isDue) this.#schedule()
    }, MIN_INTERVAL_MS)
    this.#flush()
  }

  #flush(): void {
    const send = this.#send
    if (!send) return
    const value = buildZoneReport(this.#campaign, this.#problem())
    const text = JSON.stringify(value)
    const transferred = this.#takeTransferred()
    if (text !== this.#reported || transferred) {
      // The silence durations change constantly, so they are added after the comparison and never trigger a report.
      const silences = measureSilences(this.#campaign, this.#clock.now())
      send({ kind: { $case: 'report', value: { ...value, silences, ...(transferred && { transferred }) } } })
    }
    this.#reported = text
    const messages = [...listFaultyUpdates(this.#campaign), ...listNodeMessages(this.#campaign)]
    for (const [key, message] of messages) {
      if (!this.#sentKeys.has(key)) this.#relay(message, send)
      this.#sentKeys.add(key)
    }
  }

  #takeTransferred(): TierReport['transferred'] {
    clearTimeout(this.#transferTimer)
    this.#transferTimer = undefined
    if (this.#transferred.size === 0) return undefined
    const bytes = Object.fromEntries(this.#transferred)
    this.#transferred.clear()
    return { bytes }
  }

  #relay(message: AggregatorMessage, send: Send<AggregatorMessage>): void {
    const load = getStatisticsLoader(this.#campaign, message)
    if (!load) {
      send(message)
      return
    }
    this.#reads.add(async () => {
      // A new stream resends everything.
      const complete = this.#send === send ? await load() : undefined
      // The disk is faster than the uplink, so wait for each message before reading the next.
      if (complete && this.#send === send) await new Promise<void>((resolve) => send(complete, resolve))
    })
  }
}
