// What an edge controller tells the hub: how its round stands, at most once a second; the evaluations and failures of its training pods,
// and the updates that it refused for good, each once a stream. A repeat changes nothing, so a new stream begins with all of it.
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import { participantStates } from '#federation/coordinator/nodes/states.ts'
import type { Round } from '#federation/coordinator/campaign/round.ts'
import { toRequestError } from '#federation/coordinator/errors.ts'
import type { AggregatorMessage, TierReport } from '#federation/wire/generated/tributary.ts'

const SHORTEST_MS = 1_000

export interface Problem {
  readonly reason: string
  readonly message: string
}

export function zoneReport(campaign: Campaign, problem: Problem | undefined): TierReport {
  const { current } = campaign
  const { reason = '', message = '' } = campaign.hindrances.worst ?? problem ?? belowQuorum(current) ?? {}
  return {
    round: current?.number ?? 0,
    attempt: current?.attempt.attempt ?? 0,
    participants: participantStates(campaign),
    problemReason: reason,
    problemMessage: message,
    givenUp: givenUp(campaign),
  }
}

/** Without a sum, until the hub asks again. */
function hasEndedShort(round: Round): boolean {
  return round.isShort() && !round.commit && !round.result
}

function belowQuorum(round: Round | undefined): Problem | undefined {
  if (!round || !hasEndedShort(round)) return undefined
  const { participants, minimumUpdates } = round.attempt
  // All that the zone was asked for came, or failed, at the hub.
  if (participants.length === 0) return undefined
  const brought = `${round.updates.size} of ${participants.length} nodes brought their update`
  return { reason: 'QuorumNotReached', message: `${brought}; the quorum of the zone is ${minimumUpdates}` }
}

/** Nodes of which nothing more comes. One that misses the zone's deadline still brings its update where the hub takes it. */
function givenUp({ current, hubRules }: Pick<Campaign, 'current' | 'hubRules'>): string[] {
  if (!current || current.isCollecting() || current.result) return []
  const isShort = hasEndedShort(current)
  if (!isShort && hubRules?.takesLate) return []
  // What was handed on in an earlier attempt may still be on its way.
  const handedOn = isShort ? new Set(current.attempt.handedOn) : current.updates
  return current.attempt.participants.filter((node) => !current.failureOf(node) && !handedOn.has(node))
}

/** What is said before there is a plan to go by. */
export function reportWithoutPlan({ reason, message }: Problem): AggregatorMessage {
  const nothing = { round: 0, attempt: 0, participants: [], givenUp: [] }
  return { kind: { $case: 'report', value: { ...nothing, problemReason: reason, problemMessage: message } } }
}

/** Why a plan is not followed. @param tier whose plan it is */
export function problemOf(error: unknown, tier: string): Problem {
  const { kind, reason, message } = toRequestError(error, tier)
  return kind === 'diskFull' ? { reason, message } : { reason: 'PlanNotFollowed', message: String(error) }
}

type Said = [key: string, message: AggregatorMessage]

/** All that the hub should know of the pods, each with a key that names it. */
export function saidOfPods({ rounds, current }: Pick<Campaign, 'rounds' | 'current'>): Said[] {
  const newest = current?.number ?? 0
  return [...rounds.values()].flatMap((round) => [
    // Of earlier ones nobody waits for anything.
    ...(round.number >= newest - 1 ? saidByPods(round) : []),
    ...refusedOfPods(round),
  ])
}

function saidByPods(round: Round): Said[] {
  const { number, result } = round
  const evaluations = [...round.evaluations.values()].map(({ participant: node, ...said }) => {
    const parametersDigest = result?.parameters.digest ?? ''
    const value = { node, result: { round: number, parametersDigest, ...said } }
    const message: AggregatorMessage = { kind: { $case: 'evaluation', value } }
    return [`${number}/${node}/evaluation`, message] as Said
  })
  const failures = [...round.failures.values()].map(({ participant: node, reason, message, ...failure }) => {
    const attempt = failure.during === 'training' ? failure.attempt : undefined
    const value = { node, failure: { round: number, reason, message }, attempt }
    const said: AggregatorMessage = { kind: { $case: 'failure', value } }
    return [`${number}/${node}/${failure.during}/${failure.attempt}`, said] as Said
  })
  return [...evaluations, ...failures]
}

/** Updates that came too late, and other bytes than those that were accepted. */
function refusedOfPods({ number: round, dropped, conflicts }: Round): Said[] {
  const late = [...dropped.keys()].map((node): Said => {
    return [`${round}/${node}/dropped`, { kind: { $case: 'dropped', value: { node, round } } }]
  })
  const others = [...conflicts.values()].map(({ participant: node, accepted, refused }): Said => {
    const value = { round, node, acceptedDigest: accepted, refusedDigest: refused }
    return [`${round}/${node}/conflict`, { kind: { $case: 'conflict', value } }]
  })
  return [...late, ...others]
}

export class Reporter {
  readonly #campaign: Campaign
  readonly #problem: () => Problem | undefined
  readonly #stopObserving: () => void
  #send: ((message: AggregatorMessage) => void) | undefined
  readonly #said = new Set<string>()
  #reported = ''
  #resting: NodeJS.Timeout | undefined
  #due = false

  constructor(campaign: Campaign, problem: () => Problem | undefined) {
    this.#campaign = campaign
    this.#problem = problem
    this.#stopObserving = campaign.observe(() => this.#look())
  }

  /** From now on everything goes to this stream, which knows nothing yet. */
  speakThrough(send: (message: AggregatorMessage) => void): void {
    this.#send = send
    this.#said.clear()
    this.#reported = ''
    this.#look()
  }

  stop(): void {
    this.#stopObserving()
    clearTimeout(this.#resting)
    this.#send = undefined
  }

  #look(): void {
    if (this.#resting) {
      this.#due = true
      return
    }
    this.#due = false
    this.#resting = setTimeout(() => {
      this.#resting = undefined
      if (this.#due) this.#look()
    }, SHORTEST_MS)
    this.#say()
  }

  #say(): void {
    const send = this.#send
    if (!send) return
    const value = zoneReport(this.#campaign, this.#problem())
    const text = JSON.stringify(value)
    if (text !== this.#reported) send({ kind: { $case: 'report', value } })
    this.#reported = text
    for (const [key, message] of saidOfPods(this.#campaign)) {
      if (!this.#said.has(key)) send(message)
      this.#said.add(key)
    }
  }
}
