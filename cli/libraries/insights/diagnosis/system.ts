// Diagnoses the hub and the operator. Their pods and the lease sharpen the result, but are not required.
import { type Advice, critical } from '#crds/problems/advice.ts'
import { DESCRIBE_NODE, HUB_LOG, OPERATOR_LOG } from '#crds/problems/commands.ts'
import { describeOutage, HUB_ADVICE } from '#crds/problems/hub.ts'
import type { Finding } from '../finding.ts'
import {
  DEFAULT_SYSTEM_NAMESPACE,
  type FleetSnapshot,
  type SystemPod,
  type SystemState,
} from '../snapshot.ts'
import { describePinnedVolume } from './hub-volume.ts'
import { adviseCloudNode, adviseScheduling, isUnschedulable, type Step } from './placement.ts'
import { type Problem, type Scope, toFinding } from './symptom.ts'

export interface SystemDiagnosis {
  /** The installation's namespace, or the usual one if it is unknown. */
  namespace: string
  /** Set if the lease or the pods prove it. */
  operatorDown: Finding | undefined
  hubDown: Finding | undefined
  /** Undefined if the lease cannot be read. */
  isOperatorLeading: boolean | undefined
  /** The root cause of an object's problem with the hub. It is in the object itself if nothing confirms an outage. */
  findHubCause: (problem: Problem, scope: Scope) => Finding | undefined
  /** The finding for an operator that only stale statuses give away. */
  suspectOperator: (since: string | undefined) => Finding
}

/** As in the wire's subresources.ts, which the browser cannot load. */
const API_SERVICE_NAME = 'v1alpha1.subresources.tributary.dev'

/** A restart hands the lease over within this time. */
const HANDOVER_MS = 15_000

const STALE = 'Statuses are stale, and no round or rollout step starts.'
const CHECK_NODE = 'Check power, network and kubelet of node {node}.'
const DESCRIBE_OPERATOR = 'kubectl describe pods -n {system} -l app.kubernetes.io/component=operator'

/** @param isConfirmed whether the objects' statuses together show that the hub is unreachable */
export function diagnoseSystem(
  { now, models, system = {} }: FleetSnapshot,
  isConfirmed: boolean,
): SystemDiagnosis {
  const namespace = system.namespace ?? DEFAULT_SYSTEM_NAMESPACE
  const scopeOf = (kind: 'Hub' | 'Operator'): Scope => ({
    object: { kind, namespace: system.namespace ?? '', name: `tributary-${kind.toLowerCase()}` },
    values: { system: namespace },
  })
  const hub = scopeOf('Hub')
  const operator = scopeOf('Operator')
  const operatorProblem = checkOperator(system, system.readAt ?? now)
  const hubProblem = checkHub(system, operatorProblem !== undefined)
  const hubDown = hubProblem && toFinding(hub, withServing(hubProblem, system))
  const keysProblem = checkKeys(models)
  const toOperatorFinding = (problem: Problem): Finding =>
    toFinding(operator, withApiService(withServing(problem, system), system))
  const operatorDown = operatorProblem && toOperatorFinding(operatorProblem)
  return {
    namespace,
    operatorDown,
    hubDown,
    isOperatorLeading: system.lease && !operatorProblem,
    findHubCause: (problem, scope) => {
      const { reason, advice } = problem
      if (!advice.isOfHub) return undefined
      if (reason !== 'HubUnreachable') return toFinding(hub, problem)
      const known = hubDown ?? (keysProblem && toFinding(hub, keysProblem)) ?? operatorDown
      if (known) return known
      const isReady = listPods(system, 'hub').length > 0
      if (!isConfirmed) return toFinding(scope, { ...problem, advice: isReady ? CONTRADICTED : UNCONFIRMED })
      return toFinding(hub, withServing({ ...problem, advice: isReady ? HUB_CUT_OFF : advice }, system))
    },
    suspectOperator: (since) => toOperatorFinding({ reason: 'OperatorDown', advice: SUSPECTED, since }),
  }
}

/** Agents serve through an outage, but an uninstall removes them together with the hub and the operator. */
function withServing({ advice, ...problem }: Problem, { hasAgents }: SystemState): Problem {
  const serving =
    hasAgents === false ? 'No agent pod exists, so no node serves a model.' : 'Running agents keep serving.'
  return { ...problem, advice: { ...advice, cause: `${advice.cause} ${serving}` } }
}

/** An operator that stops without a shutdown leaves its APIService behind, which makes API discovery fail. */
function withApiService(problem: Problem, system: SystemState): Problem {
  const { apiService } = system
  const hasReadyPod = listPods(system, 'operator').some((pod) => !checkPod(pod, system))
  if (apiService === undefined ? hasReadyPod : apiService !== 'Unavailable') return problem
  const { advice } = problem
  const effect = apiService ? 'Its APIService is unavailable, so' : 'If it left its APIService behind,'
  const cause = `${advice.cause} ${effect} no namespace in the cluster can be deleted.`
  const remedy = `To unblock deletions, run \`kubectl delete apiservice ${API_SERVICE_NAME}\`; the operator recreates it.`
  const prevention =
    listPods(system, 'operator').length === 1
      ? " With two cloud nodes, set the chart's operator.replicas to 2."
      : ''
  return { ...problem, advice: { ...advice, cause, next: `${advice.next} ${remedy}${prevention}` } }
}

const CONTRADICTED = critical(
  "The status says that the hub is unreachable, but the hub's pod is Ready. The status may be stale, or the hub may reject this object.",
  'Fix the error that the message names. If the connection failed, check network policies and the Service tributary-hub.',
  OPERATOR_LOG,
)

const UNCONFIRMED = critical(
  'The status says that the hub is unreachable, but nothing else confirms an outage. The hub may be down, or may reject this object.',
  "Fix the error that the message names. If the connection failed, check the hub's pod and its node.",
  HUB_ADVICE.HubUnreachable.command,
)

const HUB_CUT_OFF = critical(
  "The hub is unreachable for the operator, although the hub's pod is Ready. Campaigns and rollouts wait.",
  'If the hub has just restarted, wait a minute. Otherwise check network policies, the Service tributary-hub and both logs.',
  HUB_LOG,
)

const SUSPECTED = critical(
  `The operator seems to be down: it has ignored a change for over a minute. ${STALE}`,
  "Check the operator's pod, or ask someone who may read its namespace.",
  DESCRIBE_OPERATOR,
)

/** Only models report changed keys. The other kinds report the consequence, an unreachable hub. */
function checkKeys(models: FleetSnapshot['models']): Problem | undefined {
  const found = models
    .flatMap(({ status }) => status?.conditions ?? [])
    .find(({ reason }) => reason === 'KeysChanged')
  if (!found) return undefined
  const { reason, message, lastTransitionTime: since } = found
  return { reason, message, since, advice: HUB_ADVICE.KeysChanged }
}

function listPods({ pods = [] }: SystemState, component: string): SystemPod[] {
  return pods.filter(({ metadata }) => metadata.labels?.['app.kubernetes.io/component'] === component)
}

function checkOperator(system: SystemState, now: number): Problem | undefined {
  const { renewTime, leaseDurationSeconds } = system.lease?.spec ?? {}
  const silentMs = renewTime ? now - Date.parse(renewTime) : Infinity
  if (silentMs <= HANDOVER_MS) return undefined
  const states = listPods(system, 'operator').map((each) => checkPod(each, system))
  const hasNoPod = system.pods !== undefined && states.every((state) => state !== undefined)
  const isExpired = system.lease !== undefined && silentMs > (leaseDurationSeconds ?? 0) * 1000
  if (!hasNoPod && !isExpired) return undefined
  const lease = renewTime ? [`its lease was last renewed at ${renewTime.replace(/\.\d+/, '')}`] : []
  const pod = hasNoPod ? [states[0]?.message ?? 'it has no pod'] : []
  const { next, command } = chooseOperatorStep(system, states)
  return {
    reason: 'OperatorDown',
    advice: critical(`The operator is down. ${STALE}`, next, command),
    message: [...pod, ...lease].join('; '),
    since: renewTime ?? undefined,
    nodes: states[0]?.nodes,
  }
}

function chooseOperatorStep(system: SystemState, states: (PodState | undefined)[]): Step {
  if (system.pods && states.length === 0)
    return {
      next: "Check the replicas and events of the operator's Deployment.",
      command: 'kubectl describe deployment -n {system} tributary-operator',
    }
  if (states.includes(undefined))
    return { next: "Its pod runs but does not lead: read the operator's log.", command: OPERATOR_LOG }
  if (states[0]?.nodes) return { next: CHECK_NODE, command: DESCRIBE_NODE }
  const [pod] = listPods(system, 'operator')
  if (!pod || !isUnschedulable(pod)) return { next: "Check the operator's pod.", command: DESCRIBE_OPERATOR }
  return adviseCloudNode(pod, system) ?? { next: adviseScheduling('operator'), command: DESCRIBE_OPERATOR }
}

function checkHub(system: SystemState, isOperatorDown: boolean): Problem | undefined {
  const [pod] = listPods(system, 'hub')
  const base = HUB_ADVICE.HubUnreachable
  const cause = describeOutage('down')
  if (pod) {
    const state = checkPod(pod, system)
    const step = state && (adviseCloudNode(pod, system) ?? chooseHubStep(state, pod, system))
    return state && { reason: 'HubUnreachable', ...state, advice: { ...base, ...step, cause } }
  }
  // If an operator leads without a pod, both programs may be running outside the cluster.
  if (!system.pods || (!isOperatorDown && listPods(system, 'operator').length === 0)) return undefined
  const next = "Check the replicas and events of the hub's StatefulSet."
  const advice = critical(cause, next, 'kubectl describe statefulset -n {system} tributary-hub')
  return { reason: 'HubUnreachable', advice, message: 'the hub has no pod' }
}

function chooseHubStep(
  { exit, nodes }: PodState,
  pod: SystemPod,
  { pinnedVolume }: SystemState,
): Partial<Advice> {
  const pinned = pinnedVolume && describePinnedVolume(pinnedVolume)
  if (nodes) {
    const move = 'If it stays off, move the hub with the out-of-service taint (docs/guides/operations.md).'
    return { next: `${CHECK_NODE} ${pinned ?? move}`, command: DESCRIBE_NODE }
  }
  if (pinned && !pod.spec?.nodeName)
    return { next: `Check that the volume's node can run the hub. ${pinned}` }
  if (isUnschedulable(pod)) return { next: adviseScheduling('hub') }
  if (exit === undefined) return {}
  const command = `${HUB_LOG} --previous`
  return exit === 'OOMKilled'
    ? { next: "It ran out of memory: raise the chart's hub.resources.limits.memory.", command }
    : { next: 'Read the log of its last run.', command }
}

interface PodState {
  message: string
  since: string | undefined
  /** Why its container last ended. */
  exit?: string | undefined
  /** Set if the pod's node is the cause. */
  nodes?: Problem['nodes']
}

/** Returns undefined for a Ready pod. The node comes first, because a lost node leaves the pod's status stale. */
function checkPod(pod: SystemPod, { unreadyNodes = [] }: SystemState): PodState | undefined {
  const node = unreadyNodes.find(({ name }) => name === pod.spec?.nodeName)
  if (!node) return checkPodStatus(pod)
  return {
    message: `pod ${pod.metadata.name} is on node ${node.name}, which is not Ready`,
    since: node.since,
    nodes: [{ reason: 'NodeNotReady', nodes: [node.name], message: '' }],
  }
}

function checkPodStatus(pod: SystemPod): PodState | undefined {
  const { metadata, status = {} } = pod
  const ready = status.conditions?.find(({ type }) => type === 'Ready')
  if (ready?.status === 'True' && !metadata.deletionTimestamp) return undefined
  const ended = status.containerStatuses?.[0]?.lastState?.terminated
  const exit = ended && (ended.reason ?? 'Error')
  const lastRun = ended ? `; its last run ended with ${exit ?? ''}, exit code ${ended.exitCode}` : ''
  return {
    message: `${namePod(pod)} ${describePod(pod)}${lastRun}`,
    since: metadata.deletionTimestamp ? undefined : ready?.lastTransitionTime,
    exit,
  }
}

const namePod = ({ metadata, spec }: SystemPod): string =>
  `pod ${metadata.name}${spec?.nodeName ? ` on node ${spec.nodeName}` : ''}`

function describePod({ metadata, status = {} }: SystemPod): string {
  if (metadata.deletionTimestamp) return 'is terminating'
  const scheduled = status.conditions?.find(({ type }) => type === 'PodScheduled')
  if (scheduled?.status === 'False') return `cannot be scheduled: ${scheduled.message ?? ''}`
  const waiting = status.containerStatuses?.[0]?.state?.waiting?.reason
  return waiting ? `is not running: ${waiting}` : 'is not Ready'
}

export type Health = 'Up' | 'Down' | 'Unknown'

/** Unknown if nothing points to an outage, but the user may not read the pods or the lease. */
export function getSystemHealth(
  { system = {} }: FleetSnapshot,
  findings: readonly Finding[],
): { hub: Health; operator: Health } {
  const outages = findings.filter(({ object }) => object.kind === 'Hub' || object.kind === 'Operator')
  const rate = (outage: string, isVisible: boolean): Health => {
    if (outages.some(({ reason }) => reason === outage)) return 'Down'
    return isVisible ? 'Up' : 'Unknown'
  }
  return {
    hub: rate('HubUnreachable', listPods(system, 'hub').length > 0),
    operator: rate('OperatorDown', system.lease !== undefined || listPods(system, 'operator').length > 0),
  }
}
