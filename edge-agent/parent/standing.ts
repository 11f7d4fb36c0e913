// A pure state machine that selects a training pod's parent: the hub or an edge controller. The pod switches at once to
// a controller that its parent introduces and stays while it responds. After a timeout it falls back to the hub, and
// retries that controller with exponential backoff. It never follows a controller whose epoch is older than the newest
// one seen for that zone.
import { backoffMs } from '#federation/wire/backoff.ts'
import type { Parent } from '#federation/wire/generated/tributary.ts'

/** The pod fails over after its parent has been unresponsive for this long. */
export const SILENCE_MS = 30_000
/** Backoff before retrying a controller that failed. */
const PAUSE = { initialMs: 30_000, maximumMs: 300_000 }
/** A controller that responds for this long is considered stable, and its failure count is reset. */
const GOOD_MS = 60_000

export interface Standing {
  readonly at: 'hub' | 'controller'
  /** The most recently introduced controller. Cleared when the hub sends an assignment of its own. */
  readonly parent?: Parent
  /** The highest epoch seen per zone. */
  readonly epochs: Readonly<Record<string, number>>
  /** When the current parent stopped responding. Absent while it responds. */
  readonly silentSinceMs?: number
  /** When the current parent started responding. */
  readonly answersSinceMs?: number
  /** Consecutive failovers away from the introduced controller. */
  readonly failures: number
  /** The controller is not retried before this time. */
  readonly retryAtMs: number
}

export type Event =
  /** The current parent introduced an edge controller. */
  | { readonly kind: 'introduced'; readonly parent: Parent }
  /** The current parent sent any other message. */
  | { readonly kind: 'answered' }
  /** The stream to the current parent broke or could not be opened. */
  | { readonly kind: 'lost' }
  /** The current parent reported that it has been replaced. */
  | { readonly kind: 'dismissed' }
  | { readonly kind: 'timePassed' }

export interface Moment {
  /** Monotonic time. */
  readonly nowMs: number
  /** Uniform in [0, 1). */
  readonly random: number
}

/** A pod always starts at the hub, even if it has persisted a controller. */
export function standingAtStart(
  remembered: Pick<Standing, 'parent' | 'epochs'> | undefined,
  nowMs: number,
): Standing {
  return { epochs: {}, ...remembered, at: 'hub', silentSinceMs: nowMs, failures: 0, retryAtMs: nowMs }
}

export function advance(standing: Standing, event: Event, moment: Moment): Standing {
  switch (event.kind) {
    case 'introduced':
      return introduced(answered(standing, moment), event.parent, moment)
    case 'answered':
      return heard(answered(standing, moment))
    case 'lost':
      return lost(standing, moment)
    case 'dismissed':
      return standing.at === 'controller' ? leave(standing, moment) : lost(standing, moment)
    case 'timePassed':
      return afterTime(standing, moment)
  }
}

/** The controller that the pod failed over from, until the hub sends new instructions. */
export function leftOf({ at, parent, failures }: Standing): Parent | undefined {
  return at === 'hub' && failures > 0 ? parent : undefined
}

/** The next time at which a `timePassed` event may change the state, or undefined if there is none. */
export function nextChangeMs({ at, parent, silentSinceMs, retryAtMs }: Standing): number | undefined {
  if (at === 'controller') return silentSinceMs === undefined ? undefined : silentSinceMs + SILENCE_MS
  if (!parent) return undefined
  return silentSinceMs === undefined ? retryAtMs : Math.max(retryAtMs, silentSinceMs + SILENCE_MS)
}

/** Whether both states select the same parent, so that the connection can be kept. */
export function isSamePlace(one: Standing, other: Standing): boolean {
  if (one.at !== other.at) return false
  return one.at === 'hub' || isSameController(one.parent, other.parent)
}

function isSameController(one: Parent | undefined, other: Parent | undefined): boolean {
  return (
    one?.tier === other?.tier &&
    one?.epoch === other?.epoch &&
    one?.address === other?.address &&
    one?.certificate === other?.certificate
  )
}

function answered({ silentSinceMs: _silence, ...standing }: Standing, { nowMs }: Moment): Standing {
  return { ...standing, answersSinceMs: standing.answersSinceMs ?? nowMs }
}

/** A direct assignment from the hub supersedes any earlier introduction. */
function heard(standing: Standing): Standing {
  if (standing.at === 'controller') return standing
  const { parent: _parent, ...without } = standing
  return { ...without, failures: 0 }
}

function introduced(standing: Standing, parent: Parent, moment: Moment): Standing {
  const { tier, epoch } = parent
  if (epoch < (standing.epochs[tier] ?? 0)) return standing
  const known = isSameController(standing.parent, parent)
  if (known && standing.at === 'controller') return standing
  const epochs = { ...standing.epochs, [tier]: epoch }
  if (known && standing.retryAtMs > moment.nowMs) return { ...standing, epochs }
  return goTo({ ...standing, epochs, parent, failures: known ? standing.failures : 0 }, 'controller', moment)
}

function lost({ answersSinceMs, ...standing }: Standing, { nowMs }: Moment): Standing {
  const wasGood = answersSinceMs !== undefined && nowMs - answersSinceMs >= GOOD_MS
  const failures = standing.at === 'controller' && wasGood ? 0 : standing.failures
  return { ...standing, failures, silentSinceMs: standing.silentSinceMs ?? nowMs }
}

function afterTime(standing: Standing, moment: Moment): Standing {
  const dueMs = nextChangeMs(standing)
  if (dueMs === undefined || moment.nowMs < dueMs) return standing
  return standing.at === 'controller' ? leave(standing, moment) : goTo(standing, 'controller', moment)
}

function leave(standing: Standing, moment: Moment): Standing {
  const retryAtMs = moment.nowMs + backoffMs(PAUSE, standing.failures, moment.random)
  return goTo({ ...standing, failures: standing.failures + 1, retryAtMs }, 'hub', moment)
}

function goTo(
  { answersSinceMs: _since, ...standing }: Standing,
  at: Standing['at'],
  { nowMs }: Moment,
): Standing {
  return { ...standing, at, silentSinceMs: nowMs }
}
