// Builds the part of a DeviceProfile's status that describes its collectors. Pure.
import { type DeviceProfileStatus, MAX_PROBLEM_NODES } from '#crds/device-profile/device-profile.ts'
import { classifyReadiness } from '#crds/problems/nodes/classify.ts'
import { toStatusCause } from '#crds/problems/nodes/describe.ts'
import type { CollectionState, SourcesState } from '#federation/wire/generated/tributary.ts'
import { truncate } from '#util/text/shorten.ts'
import type { DeviceProfile, NodeView } from '../runtime/types.ts'
import { countExpectedCollectors, listFailingPods } from './collecting-condition.ts'
import type { CollectionView } from './observe.ts'

type ProblemNode = NonNullable<DeviceProfileStatus['problemNodes']>[number]

/** For a profile without collectors, whose nodes can have no other problem. */
export function buildOfflineStatus(nodes: readonly NodeView[]): DeviceProfileStatus {
  const problemNodes = nodes.flatMap(describeOffline).slice(0, MAX_PROBLEM_NODES)
  return problemNodes.length > 0 ? { problemNodes } : {}
}

function describeOffline(node: NodeView): ProblemNode[] {
  const problem = classifyReadiness(node)
  return problem ? [{ node: node.name, ...toStatusCause(problem) }] : []
}

/** Keeps what the collectors last reported while the hub is unreachable. */
export function buildCollectorStatus(
  profile: DeviceProfile,
  nodes: readonly NodeView[],
  collection: CollectionView,
): DeviceProfileStatus {
  const { hub } = collection
  const state = hub?.kind === 'known' ? hub.state : undefined
  const previous = hub?.kind === 'known' ? undefined : profile.status
  const reported = state ? summarizeReports(profile, state) : (previous ?? {})
  const { collectors, failingCollectors, devices, droppedReadings, failSafeDevices = 0 } = reported
  const { skipped, guessed, ignored, sensors, actuators } = reported
  const problemNodes = listProblemNodes(reported.problemNodes ?? [], nodes, collection)
  const numbers = Object.entries({ collectors, failingCollectors, devices, droppedReadings })
  const lists = Object.entries({ skipped, guessed, ignored, sensors, actuators, problemNodes })
  return {
    expectedCollectors: countExpectedCollectors(nodes, collection),
    ...Object.fromEntries(numbers.filter(([, value]) => value !== undefined)),
    ...(failSafeDevices > 0 && { failSafeDevices }),
    ...Object.fromEntries(lists.filter(([, value = {}]) => Object.keys(value).length > 0)),
  }
}

function summarizeReports(profile: DeviceProfile, state: CollectionState): DeviceProfileStatus {
  const { collectors, troubled, devices, failSafeDevices, skipped, guessed, ignored, sources } = state
  return {
    collectors,
    failingCollectors: troubled,
    devices,
    failSafeDevices,
    skipped,
    guessed,
    ignored,
    ...(sources && summarizeSources(profile, sources)),
    problemNodes: [...(sources?.failSafe ?? []), ...state.problems, ...(state.offers?.problems ?? [])],
  }
}

/** Follows the spec, so that a removed sensor disappears at once and a new one shows that nobody reports it. */
function summarizeSources({ spec }: DeviceProfile, sources: SourcesState): DeviceProfileStatus {
  return {
    droppedReadings: sources.dropped,
    sensors: (spec.sensors ?? []).map(({ name }) => {
      const found = sources.sensors.find((each) => each.name === name)
      const { collectors = 0, failing = 0, devices = 0, dropped = 0 } = found ?? {}
      return { name, collectors, failing, devices, droppedReadings: dropped }
    }),
    actuators: (spec.actuators ?? []).map(({ name }) => {
      const found = sources.actuators.find((each) => each.name === name)
      const { collectors = 0, failing = 0, failSafeNodes = 0, devices = 0 } = found ?? {}
      return { name, collectors, failing, failSafeNodes, failSafeDevices: devices }
    }),
  }
}

/** One entry per node. Only a collector's own reports have a source, so the others are recomputed each time. */
function listProblemNodes(
  reported: readonly ProblemNode[],
  nodes: readonly NodeView[],
  collection: CollectionView,
): ProblemNode[] {
  const pods = listFailingPods(nodes, collection).toSorted((one, other) => (one.node < other.node ? -1 : 1))
  const all: ProblemNode[] = [
    ...reported.filter(({ source }) => source !== undefined),
    ...pods.map(({ node, reason, message }) => ({ node, reason: truncate(reason, 64), message })),
    ...nodes.flatMap(describeOffline),
  ]
  return [...Map.groupBy(all, ({ node }) => node).values()]
    .slice(0, MAX_PROBLEM_NODES)
    .flatMap(([first]) => (first ? [{ ...first, ...toStatusCause(first) }] : []))
}
