// Turns a permanent error of the hub into the object's condition. The reconciler decides as in an outage, so the object
// waits and starts no work, but its conditions say HubRejected. Only the rejected call is repeated, until it succeeds.
// A hub of another release is handled as an outage too, and the conditions say HubOutdated.
import { findCondition } from '#crds/common/find-condition.ts'
import type { Condition } from '#crds/common/kubernetes.ts'
import { modelProblem } from '#crds/problems/problems.ts'
import { toKey } from '#operator/kube/types.ts'
import { truncate } from '#util/text/shorten.ts'
import { withAttention } from '../runtime/attention.ts'
import type { Reconciler } from '../runtime/reconcile.ts'
import { type HubResult, toRejection } from './hub-result.ts'
import { HubError } from './rpc.ts'

/** Leaves room for the remedy in a condition's message. */
const MAX_CAUSE_LENGTH = 700

interface Rejection {
  readonly uid: string
  readonly generation: number
  readonly actionKind: string
  readonly cause: string
}

export interface RejectionOptions<Seen, Status, Action extends { kind: string }> {
  readonly getHub: (observed: Seen) => HubResult<unknown> | undefined
  readonly setHub: (observed: Seen, hub: ReturnType<typeof toRejection>) => Seen
  /** Writes the ATTENTION column again, which would otherwise report an outage. */
  readonly summarize?: (status: Status, observed: Seen) => string | undefined
  /** The rejection of this action lasts even while the object does not need the action, until its spec changes. */
  readonly lasting?: Action['kind']
  /** This action must precede a repeated call, if the decision has it. */
  readonly prerequisite?: Action['kind']
  /** A condition that reports a rejection although it does not report an outage. */
  readonly condition?: string
}

interface Conditioned {
  conditions?: Condition[] | undefined
  attention?: string | undefined
}

interface Guarded<Seen, Action> {
  readonly seen: Seen
  readonly retries?: Action[]
  /** The hub has not seen the present spec, so the status waits for its answer. */
  readonly isEdited?: boolean
}

export type Reporting<Inner> =
  Inner extends Reconciler<infer Seen, infer Status, infer Action>
    ? Reconciler<Guarded<Seen, Action>, Status, Action>
    : never

export function reportRejections<Seen, Status extends Conditioned, Action extends { kind: string }>(
  inner: Reconciler<Seen, Status, Action>,
  options: RejectionOptions<Seen, Status, Action>,
): Reconciler<Guarded<Seen, Action>, Status, Action> {
  const rejections = new Map<string, Rejection>()
  return {
    ...inner,
    subject: ({ seen }) => inner.subject(seen),
    observe: async (ref) => {
      const seen = await inner.observe(ref)
      const rejection = rejections.get(toKey(ref))
      if (seen && (!rejection || options.getHub(seen)?.kind === 'unreachable')) return { seen }
      const retries = seen && rejection && planRetries(inner, options, seen, rejection)
      if (!retries) {
        rejections.delete(toKey(ref))
        return seen && { seen }
      }
      const isEdited = inner.subject(seen).generation !== rejection.generation
      return { seen: options.setHub(seen, toRejection(rejection.cause)), retries, isEdited }
    },
    decide: ({ seen, retries = [], isEdited }) => {
      const { status, actions = [], ...outcome } = inner.decide(seen)
      const hub = options.getHub(seen)
      const explained = status && explainOutage(status, inner.subject(seen).status, hub, options.condition)
      const reported = explained
        ? withAttention({ status: explained }, (each) => options.summarize?.(each, seen)).status
        : status
      return {
        ...outcome,
        ...(reported && !isEdited && { status: reported }),
        actions: [...actions, ...retries],
        // If a retry fails, the controller backs off instead.
        ...(retries.length > 0 && { requeueAfterMs: 0 }),
      }
    },
    act: async (action, { seen }) => {
      const subject = inner.subject(seen)
      const key = toKey(subject)
      try {
        await inner.act(action, seen)
        if (rejections.get(key)?.actionKind === action.kind) rejections.delete(key)
      } catch (error) {
        const { uid, generation } = subject
        if (error instanceof HubError && error.isPermanent)
          rejections.set(key, { uid, generation, actionKind: action.kind, cause: error.message })
        throw error
      }
    },
  }
}

/** Returns undefined if the rejection no longer applies. */
function planRetries<Seen, Status, Action extends { kind: string }>(
  inner: Reconciler<Seen, Status, Action>,
  { lasting, prerequisite }: RejectionOptions<Seen, Status, Action>,
  seen: Seen,
  { uid, generation, actionKind }: Rejection,
): Action[] | undefined {
  const subject = inner.subject(seen)
  if (subject.uid !== uid || subject.deleting) return undefined
  const { actions = [] } = inner.decide(seen)
  if (actions.some(({ kind }) => kind === actionKind))
    return actions.filter(({ kind }) => kind === actionKind || kind === prerequisite)
  return actionKind === lasting && subject.generation === generation ? [] : undefined
}

/** Returns undefined unless the hub only seems to be unreachable. */
function explainOutage<Status extends Conditioned>(
  status: Status,
  previous: Status | undefined,
  hub: HubResult<unknown> | undefined,
  also?: string,
): Status | undefined {
  if (hub?.kind !== 'unreachable') return undefined
  if (hub.isRejection) return withCause(status, previous, hub.message, also)
  if (!hub.isOutdated) return undefined
  const conditions = status.conditions?.map((condition) =>
    condition.reason === 'HubUnreachable'
      ? { ...condition, reason: 'HubOutdated', message: hub.message }
      : condition,
  )
  return { ...status, conditions }
}

function withCause<Status extends Conditioned>(
  status: Status,
  previous: Status | undefined,
  cause: string,
  also?: string,
): Status {
  const problem = modelProblem('HubRejected', truncate(cause, MAX_CAUSE_LENGTH))
  const conditions = status.conditions?.map((condition): Condition => {
    if (condition.reason !== 'HubUnreachable' && condition.type !== also) return condition
    const state =
      condition.type === 'Reconciling'
        ? ({ type: 'Stalled', status: 'True' } as const)
        : ({ type: condition.type, status: 'False' } as const)
    const before = findCondition({ status: previous }, state.type)
    const { lastTransitionTime } = before?.status === state.status ? before : condition
    return { ...condition, ...problem, ...state, lastTransitionTime }
  })
  return { ...status, conditions }
}
