// Trims Kubernetes objects for the caches and converts them to the views that reconcilers read. Pure.
import {
  COMPONENTS,
  LABELS,
  PURPOSE_ANNOTATION,
  REFIT_ANNOTATION,
  RESTORED_FROM_ANNOTATION,
  RETRAINS_ANNOTATION,
} from '#crds/common/names.ts'
import { withFiles } from '#crds/device-profile/readings.ts'
import { EXIT_REPLACE_POD } from '#federation/wire/protocol.ts'
import { isConditionTrue } from './conditions.ts'
import { findImageId, findOwnContainer } from './own-container.ts'
import { actualConfigKey, pickProfileFields } from '../federated-round/training-pod/profile-config.ts'
import { isTrainer, STARTING, toTrainerView } from '../federated-round/training-pod/trainer-state.ts'
import { equalValues } from '../kube/compare.ts'
import { withoutManagedFields } from '../kube/informer.ts'
import type { ContainerStatus, DaemonSet, Node, Pod, Taint } from '../kube/resources.ts'
import type { DataProfile, EdgeControllerView, FederatedRound, NodeView, Observed, PodView } from './types.ts'
import { memoize } from '#util/memoize.ts'
import type { CustomResource, DeviceProfileResource, FederatedRoundResource } from './custom-resources.ts'
import { getEffectiveSpec } from '#crds/federated-round/effective.ts'
import { hasOldDefaults } from '#crds/federated-round/old-defaults.ts'

/** Trims a custom resource for the cache. Reuses the spec within a generation, so that memoization works. */
export function trimResource<T extends CustomResource<unknown, unknown>>(resource: T, cached?: T): T {
  const isSame = cached !== undefined && cached.metadata.generation === resource.metadata.generation
  return { ...withoutManagedFields(resource), ...(isSame && { spec: cached.spec }) }
}

export function toObserved<Spec, Status>(resource: CustomResource<Spec, Status>): Observed<Spec, Status> {
  const { metadata, spec, status } = resource
  const restoredFrom = metadata.annotations?.[RESTORED_FROM_ANNOTATION]
  const purpose = metadata.annotations?.[PURPOSE_ANNOTATION]?.trim()
  return {
    namespace: metadata.namespace ?? '',
    name: metadata.name,
    uid: metadata.uid ?? '',
    resourceVersion: metadata.resourceVersion ?? '',
    generation: metadata.generation ?? 0,
    createdAt: Date.parse(metadata.creationTimestamp ?? ''),
    deleting: metadata.deletionTimestamp !== undefined,
    ...(metadata.deletionTimestamp !== undefined && { deletedAt: Date.parse(metadata.deletionTimestamp) }),
    finalizers: metadata.finalizers ?? [],
    ...(metadata.annotations?.[RETRAINS_ANNOTATION] === 'true' && { retrains: true }),
    ...(metadata.annotations?.[REFIT_ANNOTATION] !== undefined && { isRefit: true }),
    ...(purpose && { purpose }),
    ...(restoredFrom && { restoredFrom }),
    spec,
    status,
  }
}

/** By default, the spec is resolved with the settings in the status. */
export function toCampaign(
  resource: FederatedRoundResource,
  spec = getEffectiveSpec(resource),
): FederatedRound {
  const origin = hasOldDefaults(resource) ? { hasOldDefaults: true as const } : { written: resource.spec }
  return { ...toObserved(resource), spec, ...origin }
}

/** @param readingsDir the directory in which collectors store sensor readings */
export function toDataProfile(resource: DeviceProfileResource, readingsDir?: string): DataProfile {
  const profile = toObserved(resource)
  return { ...profile, spec: withFiles(profile, readingsDir) }
}

export function hasEnded({ status }: FederatedRoundResource): boolean {
  return isConditionTrue(status?.conditions, 'Complete') || isConditionTrue(status?.conditions, 'Failed')
}

export const toNodeView = memoize((node: Node & Pick<NodeView, 'site'>): NodeView => {
  const ready = node.status?.conditions?.find((condition) => condition.type === 'Ready')
  return {
    name: node.metadata.name,
    labels: node.metadata.labels ?? {},
    ready: ready?.status ?? 'Unknown',
    readySince: ready?.lastTransitionTime ?? '',
    unschedulable: node.spec?.unschedulable ?? false,
    taints: getBlockingTaints(node) ?? [],
    ...(node.site && { site: node.site }),
  }
})

/** Returns the same array until a node changes. */
export const toNodeViews = memoize((nodes: readonly Node[]): readonly NodeView[] => nodes.map(toNodeView))

/** These taints mirror the node's state, but they linger for a while after the node recovers. */
const CONDITION_TAINTS = new Set(
  ['not-ready', 'unreachable', 'unschedulable'].map((name) => `node.kubernetes.io/${name}`),
)

/** Returns undefined instead of an empty list, to save memory with thousands of nodes. */
function getBlockingTaints(node: Node): Taint[] | undefined {
  const taints = node.spec?.taints?.filter(
    ({ key, effect }) => effect !== 'PreferNoSchedule' && !CONDITION_TAINTS.has(key),
  )
  if (!taints?.length) return undefined
  return taints.map(({ key, value, effect }) => ({ key, value, effect }))
}

/** Trims a Node for the cache. Returns the cached object if only the heartbeat changed. */
export function trimNode(node: Node, cached?: Node): Node {
  if (cached && isSameNode(cached, node)) return cached
  const ready = node.status?.conditions?.filter((condition) => condition.type === 'Ready')
  const { name, uid, resourceVersion, labels } = node.metadata
  return {
    apiVersion: node.apiVersion,
    kind: node.kind,
    metadata: { name, uid, resourceVersion, labels },
    spec: { unschedulable: node.spec?.unschedulable, taints: getBlockingTaints(node) },
    status: {
      conditions: ready?.map(({ type, status, lastTransitionTime }) => ({
        type,
        status,
        lastTransitionTime,
      })),
    },
  }
}

function isSameNode(a: Node, b: Node): boolean {
  return JSON.stringify(toNodeView(a)) === JSON.stringify(toNodeView(b))
}

export function trimPod(pod: Pod): Pod {
  const { name, namespace, uid, resourceVersion, labels, ownerReferences } = pod.metadata
  const { creationTimestamp, deletionTimestamp } = pod.metadata
  return {
    apiVersion: pod.apiVersion,
    kind: pod.kind,
    metadata: {
      name,
      namespace,
      uid,
      resourceVersion,
      labels,
      ownerReferences,
      creationTimestamp,
      deletionTimestamp,
    },
    spec: { ...pickProfileFields(pod), nodeName: pod.spec?.nodeName, affinity: pod.spec?.affinity },
    status: pod.status,
  }
}

/** Trims an operator-created pod for the cache. Drops healthy collector pods to save memory. */
export function trimManagedPod(pod: Pod): Pod | undefined {
  const isCollector = pod.metadata.labels?.[LABELS.component] === COMPONENTS.collector
  return isCollector && toPodView(pod).reason === '' ? undefined : trimPod(pod)
}

/** Drops the status, which changes with every pod change. Returns the cached object if nothing else changed. */
export function trimDaemonSet(daemonSet: DaemonSet, cached?: DaemonSet): DaemonSet {
  const { apiVersion, kind, metadata, spec } = daemonSet
  const { name, namespace, uid, labels, annotations, ownerReferences } = metadata
  const kept = { name, namespace, uid, labels, annotations, ownerReferences }
  const trimmed = { apiVersion, kind, metadata: kept, spec }
  if (
    cached &&
    equalValues(trimmed, { ...cached, metadata: { ...cached.metadata, resourceVersion: undefined } })
  )
    return cached
  return { ...trimmed, metadata: { ...kept, resourceVersion: metadata.resourceVersion } }
}

export const toPodView = memoize((pod: Pod): PodView => {
  const problem = findContainerProblem(pod) ?? findSchedulingProblem(pod)
  return {
    name: pod.metadata.name,
    uid: pod.metadata.uid ?? '',
    node: getTargetNode(pod),
    isBound: (pod.spec?.nodeName ?? '') !== '',
    createdAt: Date.parse(pod.metadata.creationTimestamp ?? ''),
    phase: pod.status?.phase ?? 'Pending',
    deleting: pod.metadata.deletionTimestamp !== undefined,
    reason: problem?.reason ?? pod.status?.reason ?? '',
    message: problem?.message ?? pod.status?.message ?? '',
    image: findOwnContainer(pod)?.image,
    imageId: findImageId(pod),
    settingsHash: pod.metadata.labels?.[LABELS.settingsHash],
  }
})

export const toTrainingPodView = memoize((pod: Pod): PodView => ({
  ...toPodView(pod),
  startedAt: findStart(pod),
  lastCrash: findLastCrash(pod),
  configKey: actualConfigKey(pod),
  trainer: toTrainerView(pod),
  ...(pod.status?.containerStatuses?.some(requestsReplacement) && { needsReplacement: true }),
}))

function findStart({ status }: Pod): number | undefined {
  const times = (status?.containerStatuses ?? []).flatMap(({ state }) => state?.running?.startedAt ?? [])
  return times.length > 0 ? Math.max(...times.map((time) => Date.parse(time))) : undefined
}

/** Ignores the exit reason Unknown, which means that the node has rebooted, not that the container has crashed. */
function findLastCrash({ status }: Pod): PodProblem | undefined {
  const own = (status?.containerStatuses ?? []).filter((each) => !isTrainer(each))
  const exits = own.map((each) => toProblem({ ...each, state: each.lastState }))
  return exits.find((exit) => exit && exit.reason !== 'Unknown')
}

function requestsReplacement({ state, lastState }: ContainerStatus): boolean {
  const exit = state?.waiting ? lastState?.terminated : state?.terminated
  return exit?.exitCode === EXIT_REPLACE_POD
}

/** Reads the zone and epoch from the pod's labels, which never change. */
export function toEdgeControllerView(pod: Pod): EdgeControllerView {
  const labels = pod.metadata.labels ?? {}
  return { ...toPodView(pod), zone: labels[LABELS.zone] ?? '', epoch: Number(labels[LABELS.epoch] ?? 0) }
}

interface PodProblem {
  reason: string
  message: string
}

/** Skips a container trainer, whose messages may contain data. */
function findContainerProblem({ status }: Pod): PodProblem | undefined {
  const all = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])]
  return all
    .filter((each) => !isTrainer(each))
    .map(toProblem)
    .find((problem) => problem !== undefined)
}

/** Reports a failed container as soon as it exits, without waiting for CrashLoopBackOff. */
function toProblem(status: ContainerStatus): PodProblem | undefined {
  const { waiting, terminated } = status.state ?? {}
  if (terminated && terminated.exitCode !== 0) {
    const { reason = 'Error', message = '', exitCode } = terminated
    return { reason, message: message === '' ? `exit code ${exitCode}` : message }
  }
  if (!waiting?.reason || STARTING.has(waiting.reason)) return undefined
  const ended = status.lastState?.terminated?.message ?? ''
  return {
    reason: waiting.reason,
    message: [waiting.message ?? '', ended].filter((part) => part !== '').join(' — '),
  }
}

function findSchedulingProblem(pod: Pod): PodProblem | undefined {
  const scheduled = pod.status?.conditions?.find((condition) => condition.type === 'PodScheduled')
  if (scheduled?.status !== 'False') return undefined
  return { reason: scheduled.reason ?? 'Unschedulable', message: scheduled.message ?? '' }
}

/** The pod's target node, even before the scheduler has bound it. */
function getTargetNode(pod: Pod): string {
  if (pod.spec?.nodeName) return pod.spec.nodeName
  const affinity = pod.spec?.affinity as NodeNameAffinity | undefined
  return (
    affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms?.[0]
      ?.matchFields?.[0]?.values?.[0] ?? ''
  )
}

interface NodeNameAffinity {
  nodeAffinity?: {
    requiredDuringSchedulingIgnoredDuringExecution?: {
      nodeSelectorTerms?: { matchFields?: { values?: string[] }[] }[]
    }
  }
}
