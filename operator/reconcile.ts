// The reconcile loop shared by the three kinds: observe, decide, write the status, record events, act. The status is
// written first because it describes the observation, which holds whether or not the actions succeed.
import type { EventFact } from './events.ts'
import type { KubeClient } from './kube/api.ts'
import { ensureStatus } from './kube/apply.ts'
import type { ReconcileResult } from './kube/controller.ts'
import { ApiError, isConflict, messageOf } from './kube/errors.ts'
import type { EventRecorder } from './kube/events.ts'
import type { KubeObject, ObjectRef, ResourceType } from './kube/types.ts'
import { refOf } from './kube/types.ts'
import type { ObjectIdentity } from './objects.ts'
import { sideBySide } from './side-by-side.ts'

export interface Outcome<Status, Action> {
  actions?: Action[]
  /** If absent, the status is left unchanged. */
  status?: Status
  requeueAfterMs?: number
}

export interface Reconciler<Seen, Status, Action> {
  type: ResourceType<KubeObject>
  /** Undefined when the object is gone. */
  observe: (ref: ObjectRef) => Promise<Seen | undefined>
  subject: (seen: Seen) => ObjectIdentity & { status: Status | undefined }
  decide: (seen: Seen) => Outcome<Status, Action>
  transitions: (before: Status | undefined, after: Status) => EventFact[]
  act: (action: Action, seen: Seen) => Promise<void>
  /** If an optional action fails, later actions still run. The reconcile then fails and is retried. */
  isOptional?: (action: Action) => boolean
  /** Independent actions are also optional, and consecutive ones run concurrently. */
  isIndependent?: (action: Action) => boolean
}

export interface ReconcileContext {
  client: KubeClient
  events: EventRecorder
}

const AT_ONCE = 16
/** After this many actions the key is requeued, so that new changes do not wait for thousands of pods to be created. */
const MOST_ACTIONS = 256

/** Reconciles one key once. */
export async function reconcile<Seen, Status extends object, Action>(
  reconciler: Reconciler<Seen, Status, Action>,
  context: ReconcileContext,
  key: string,
): Promise<ReconcileResult> {
  const seen = await reconciler.observe(refOf(key))
  if (!seen) return {}
  const { actions = [], status, requeueAfterMs } = reconciler.decide(seen)
  const failures: unknown[] = []
  let done = 0
  const attempt = async (work: () => Promise<void>, goOn: (error: unknown) => boolean): Promise<void> => {
    try {
      await work()
      done += 1
    } catch (error) {
      if (!isConflict(error)) tellFailure(reconciler, context, seen, messageOf(error))
      if (!goOn(error)) throw error
      failures.push(error)
    }
  }
  if (status) {
    const write = () => writeStatus(reconciler, context, reconciler.subject(seen), status)
    await attempt(write, isInvalid)
  }
  const { isOptional = () => false, isIndependent = () => false } = reconciler
  const act = (action: Action): Promise<void> =>
    attempt(
      () => reconciler.act(action, seen),
      () => isOptional(action) || isIndependent(action),
    )
  // Failed actions do not count toward the limit; otherwise they could starve the remaining ones.
  const limits = { atOnce: AT_ONCE, enough: () => done >= MOST_ACTIONS }
  let isWhole = true
  for (const group of groupsOf(actions, isIndependent)) isWhole &&= await sideBySide(group, act, limits)
  if (failures.length > 0) throw failures[0]
  return { requeueAfterMs: isWhole ? requeueAfterMs : 0 }
}

/** Groups consecutive independent actions. Every other action gets its own group. */
function groupsOf<Action>(
  actions: readonly Action[],
  isIndependent: (action: Action) => boolean,
): Action[][] {
  const groups: Action[][] = []
  let open: Action[] | undefined
  for (const action of actions) {
    if (!open || !isIndependent(action)) groups.push((open = []))
    open.push(action)
    if (!isIndependent(action)) open = undefined
  }
  return groups
}

/** A status that the API server rejects as invalid must not block the actions. */
function isInvalid(error: unknown): boolean {
  return error instanceof ApiError && error.status === 422
}

/** Records the failure as an event, because users do not see the operator's log. */
function tellFailure<Seen, Status, Action>(
  { type, subject }: Reconciler<Seen, Status, Action>,
  { events }: ReconcileContext,
  seen: Seen,
  note: string,
): void {
  events.record(identityOf(type, subject(seen)), { type: 'Warning', reason: 'ActionFailed', note })
}

function identityOf(
  type: ResourceType<KubeObject>,
  { namespace, name, uid, resourceVersion }: ObjectIdentity,
): KubeObject {
  return { apiVersion: type.apiVersion, kind: type.kind, metadata: { namespace, name, uid, resourceVersion } }
}

async function writeStatus<Seen, Status extends object, Action>(
  { type, transitions }: Reconciler<Seen, Status, Action>,
  { client, events }: ReconcileContext,
  subject: ObjectIdentity & { status: Status | undefined },
  status: Status,
): Promise<void> {
  const observed = { ...identityOf(type, subject), status: subject.status }
  const written = await ensureStatus(client, type as ResourceType<typeof observed>, observed, status)
  if (written === observed) return
  for (const fact of transitions(subject.status, status)) events.record(observed, fact)
}
