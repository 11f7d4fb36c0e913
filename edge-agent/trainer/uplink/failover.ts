// A pure state machine that selects a training pod's parent: the hub or an edge controller. The pod switches to a
// controller as soon as it is introduced. After a timeout, the pod falls back to the hub and retries the controller
// with exponential backoff. It ignores controllers with an outdated epoch for their zone.
import { backoffMs } from '#util/backoff.ts'
import type { Parent } from '#federation/wire/generated/tributary.ts'

/** The pod fails over after its parent has been unresponsive for this long. */
export const FAILOVER_TIMEOUT_MS = 30_000
const RETRY_BACKOFF = { initialMs: 30_000, maximumMs: 300_000 }
/** A controller that keeps responding for this long is considered stable, and its failure count is reset. */
const STABLE_AFTER_MS = 60_000

export interface FailoverState {
  readonly at: 'hub' | 'controller'
  /** The most recently introduced controller. Cleared when the hub sends an assignment of its own. */
  readonly parent?: Parent
  /** The highest epoch seen per zone. */
  readonly epochs: Readonly<Record<string, number>>
  /** When the current parent stopped responding. Absent while it responds. */
  readonly silentSinceMs?: number
  /** When the current parent started responding. */
  readonly answersSinceMs?: number
  /** How many times in a row the pod has had to leave the introduced controller. */
  readonly failures: number
  /** The controller is not retried before this time. */
  readonly retryAtMs: number
}

export type FailoverEvent =
  /** The current parent introduced an edge controller. */
  | { readonly kind: 'introduced'; readonly parent: Parent }
  /** The current parent sent any other message. */
  | { readonly kind: 'answered' }
  /** The stream to the current parent broke or could not be opened. */
  | { readonly kind: 'lost' }
  /** The current parent reported that it has been replaced. */
  | { readonly kind: 'dismissed' }
  | { readonly kind: 'timePassed' }

export interface EventContext {
  /** Monotonic time. */
  readonly nowMs: number
  /** Uniform in [0, 1). */
  readonly random: number
}

/** A pod always connects to the hub first, even if it has a saved controller. */
export function createInitialState(
  persisted: Pick<FailoverState, 'parent' | 'epochs'> | undefined,
  nowMs: number,
): FailoverState {
  return { epochs: {}, ...persisted, at: 'hub', silentSinceMs: nowMs, failures: 0, retryAtMs: nowMs }
}

export function applyEvent(state: FailoverState, event: FailoverEvent, context: EventContext): FailoverState {
  switch (event.kind) {
    case 'introduced':
      return handleIntroduction(markResponsive(state, context), event.parent, context)
    case 'answered':
      return handleAssignment(markResponsive(state, context))
    case 'lost':
      return handleDisconnect(state, context)
    case 'dismissed':
      return state.at === 'controller' ? fallBackToHub(state, context) : handleDisconnect(state, context)
    case 'timePassed':
      return handleTimer(state, context)
  }
}

/** Returns the controller that has just failed, or undefined once the hub has sent new instructions. */
export function getFailedController({ at, parent, failures }: FailoverState): Parent | undefined {
  return at === 'hub' && failures > 0 ? parent : undefined
}

/** Returns the earliest time at which a `timePassed` event can change the state, if there is such a time. */
export function nextChangeMs({ at, parent, silentSinceMs, retryAtMs }: FailoverState): number | undefined {
  if (at === 'controller')
    return silentSinceMs === undefined ? undefined : silentSinceMs + FAILOVER_TIMEOUT_MS
  if (!parent) return undefined
  return silentSinceMs === undefined ? retryAtMs : Math.max(retryAtMs, silentSinceMs + FAILOVER_TIMEOUT_MS)
}

/** Whether both states select the same parent, so that the connection can be kept. */
export function isSameParent(one: FailoverState, other: FailoverState): boolean {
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

function markResponsive(
  { silentSinceMs: _silence, ...state }: FailoverState,
  { nowMs }: EventContext,
): FailoverState {
  return { ...state, answersSinceMs: state.answersSinceMs ?? nowMs }
}

/** A direct assignment from the hub supersedes any earlier introduction. */
function handleAssignment(state: FailoverState): FailoverState {
  if (state.at === 'controller') return state
  const { parent: _parent, ...without } = state
  return { ...without, failures: 0 }
}

function handleIntroduction(state: FailoverState, parent: Parent, context: EventContext): FailoverState {
  const { tier, epoch } = parent
  if (epoch < (state.epochs[tier] ?? 0)) return state
  const isSame = isSameController(state.parent, parent)
  if (isSame && state.at === 'controller') return state
  const epochs = { ...state.epochs, [tier]: epoch }
  if (isSame && state.retryAtMs > context.nowMs) return { ...state, epochs }
  return switchTo({ ...state, epochs, parent, failures: isSame ? state.failures : 0 }, 'controller', context)
}

function handleDisconnect(
  { answersSinceMs, ...state }: FailoverState,
  { nowMs }: EventContext,
): FailoverState {
  const wasStable = answersSinceMs !== undefined && nowMs - answersSinceMs >= STABLE_AFTER_MS
  const failures = state.at === 'controller' && wasStable ? 0 : state.failures
  return { ...state, failures, silentSinceMs: state.silentSinceMs ?? nowMs }
}

function handleTimer(state: FailoverState, context: EventContext): FailoverState {
  const dueMs = nextChangeMs(state)
  if (dueMs === undefined || context.nowMs < dueMs) return state
  return state.at === 'controller' ? fallBackToHub(state, context) : switchTo(state, 'controller', context)
}

function fallBackToHub(state: FailoverState, context: EventContext): FailoverState {
  const retryAtMs = context.nowMs + backoffMs(RETRY_BACKOFF, state.failures, context.random)
  return switchTo({ ...state, failures: state.failures + 1, retryAtMs }, 'hub', context)
}

function switchTo(
  { answersSinceMs: _since, ...state }: FailoverState,
  at: FailoverState['at'],
  { nowMs }: EventContext,
): FailoverState {
  return { ...state, at, silentSinceMs: nowMs }
}
