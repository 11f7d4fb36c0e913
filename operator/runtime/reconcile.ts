// The reconcile loop shared by all kinds: observe, decide, write the status, record events, act. The status is
// written before the actions run, because it describes the observation and does not depend on their success.
import { ensureDeclaredStatus } from './declared-status.ts'
import type { StatusEvent } from './status-events.ts'
import type { KubeClient } from '../kube/api.ts'
import type { ReconcileResult } from '../kube/controller.ts'
import { ApiError, isConflict } from '../kube/errors.ts'
import type { EventRecorder } from '../kube/events.ts'
import type { KubeObject, ObjectRef, ResourceType } from '../kube/types.ts'
import { parseKey } from '../kube/types.ts'
import type { ObjectIdentity } from './types.ts'
import { forEachConcurrent } from '#util/for-each-concurrent.ts'
import { getErrorMessage } from '#util/errors.ts'

export interface Outcome<Status, Action> {
  actions?: Action[]
  /** If absent, the status is left unchanged. */
  status?: Status
  requeueAfterMs?: number
}

export interface Reconciler<Observation, Status, Action> {
  type: ResourceType<KubeObject>
  /** Undefined when the object is gone. */
  observe: (ref: ObjectRef) => Promise<Observation | undefined>
  subject: (observation: Observation) => ObjectIdentity & { status: Status | undefined }
  decide: (observation: Observation) => Outcome<Status, Action>
  transitions: (before: Status | undefined, after: Status) => StatusEvent[]
  act: (action: Action, observation: Observation) => Promise<void>
  /** If an optional action fails, later actions still run. The reconcile then fails and is retried. */
  isOptional?: (action: Action) => boolean
  /** Independent actions are also optional, and consecutive ones run concurrently. */
  isIndependent?: (action: Action) => boolean
}

export interface ReconcileContext {
  client: KubeClient
  events: EventRecorder
}

const MAX_CONCURRENT_ACTIONS = 16
/** The key is requeued after this many actions, so that creating thousands of pods does not delay new changes. */
const MAX_ACTIONS = 256

export async function reconcile<Observation, Status extends object, Action>(
  reconciler: Reconciler<Observation, Status, Action>,
  context: ReconcileContext,
  key: string,
): Promise<ReconcileResult> {
  const observation = await reconciler.observe(parseKey(key))
  if (!observation) return {}
  const { actions = [], status, requeueAfterMs } = reconciler.decide(observation)
  const failures: unknown[] = []
  let done = 0
  const attempt = async (
    work: () => Promise<void>,
    canContinue: (error: unknown) => boolean,
  ): Promise<void> => {
    try {
      await work()
      done += 1
    } catch (error) {
      if (!isConflict(error)) recordFailure(reconciler, context, observation, getErrorMessage(error))
      if (!canContinue(error)) throw error
      failures.push(error)
    }
  }
  if (status) {
    const write = () => writeStatus(reconciler, context, reconciler.subject(observation), status)
    await attempt(write, isInvalid)
  }
  const { isOptional = () => false, isIndependent = () => false } = reconciler
  const act = (action: Action): Promise<void> =>
    attempt(
      () => reconciler.act(action, observation),
      () => isOptional(action) || isIndependent(action),
    )
  // Failed actions do not count toward the limit; otherwise they could starve the remaining ones.
  const limits = { concurrency: MAX_CONCURRENT_ACTIONS, shouldStop: () => done >= MAX_ACTIONS }
  let isComplete = true
  for (const group of groupActions(actions, isIndependent))
    isComplete &&= await forEachConcurrent(group, act, limits)
  if (failures.length > 0) throw failures[0]
  return { requeueAfterMs: isComplete ? requeueAfterMs : 0 }
}

/** Groups consecutive independent actions. Every other action gets its own group. */
function groupActions<Action>(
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
function recordFailure<Observation, Status, Action>(
  { type, subject }: Reconciler<Observation, Status, Action>,
  { events }: ReconcileContext,
  observation: Observation,
  note: string,
): void {
  events.record(toObjectStub(type, subject(observation)), { type: 'Warning', reason: 'ActionFailed', note })
}

function toObjectStub(
  type: ResourceType<KubeObject>,
  { namespace, name, uid, resourceVersion }: ObjectIdentity,
): KubeObject {
  return {
    apiVersion: type.apiVersion,
    kind: type.kind,
    metadata: { namespace: type.namespaced ? namespace : undefined, name, uid, resourceVersion },
  }
}

async function writeStatus<Observation, Status extends object, Action>(
  { type, transitions }: Reconciler<Observation, Status, Action>,
  { client, events }: ReconcileContext,
  subject: ObjectIdentity & { status: Status | undefined },
  status: Status,
): Promise<void> {
  const observed = { ...toObjectStub(type, subject), status: subject.status }
  const written = await ensureDeclaredStatus({ client, events }, type, observed, status)
  if (!written) return
  for (const event of transitions(subject.status, written)) events.record(observed, event)
}
