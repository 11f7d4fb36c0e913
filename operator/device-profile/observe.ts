// Gathers the input for a DeviceProfile decision: objects from the caches, and collector reports from the hub.
import { COMPONENTS, LABELS } from '#crds/names.ts'
import type { CollectionState } from '#federation/wire/generated/tributary.ts'
import { ask } from '#operator/hub-client/from-hub.ts'
import type { FromHub } from '#operator/hub-client/from-hub.ts'
import type { HubClient } from '#operator/hub-client/hub-client.ts'
import type { ReadonlyCache } from '#operator/kube/cache.ts'
import type { DaemonSet, Node, Pod } from '#operator/kube/resources.ts'
import type { ObjectRef } from '#operator/kube/types.ts'
import type { DeviceProfile, NodeView, PodView } from '#operator/objects.ts'
import type { DeviceProfileResource, EdgeModelResource } from '#operator/resources.ts'
import { nodeViews, observedOf, podView } from '#operator/views.ts'
import type { Models } from './collection.ts'
import { nameOfDaemonSet } from './daemon-set.ts'
import type { CollectorPods } from './daemon-set.ts'

export interface Sources {
  profiles: ReadonlyCache<DeviceProfileResource>
  models: ReadonlyCache<EdgeModelResource>
  nodes: ReadonlyCache<Node>
  /** Includes collector pods that are not running. */
  pods: ReadonlyCache<Pod>
  daemonSets: ReadonlyCache<DaemonSet>
  hub: Pick<HubClient, 'readCollection'>
  now: () => number
}

export interface Observation {
  now: number
  profile: DeviceProfile
  nodes: readonly NodeView[]
  /** Absent when collectors are disabled, as in a local run, where sensor data sets are plain files. */
  collection?: Collection | undefined
}

export interface Collection {
  settings: CollectorPods
  models: Models
  daemonSet: DaemonSet | undefined
  /** Collector pods that are not running. */
  pods: readonly PodView[]
  /** Collector reports. Absent without sensors; the state is undefined if the hub is too old to support them. */
  hub?: FromHub<CollectionState | undefined> | undefined
}

export async function observe(
  sources: Sources,
  settings: CollectorPods | undefined,
  ref: ObjectRef,
): Promise<Observation | undefined> {
  const resource = sources.profiles.get(ref)
  if (!resource) return undefined
  const profile = observedOf(resource)
  const collection = settings && (await observeCollection(sources, settings, profile))
  return { now: sources.now(), profile, nodes: nodeViews(sources.nodes.list()), collection }
}

async function observeCollection(
  { models, pods, daemonSets, hub }: Sources,
  settings: CollectorPods,
  profile: DeviceProfile,
): Promise<Collection> {
  const { namespace, uid, spec } = profile
  const named = new Set(spec.actuators?.map(({ model }) => model))
  const found = [...named].flatMap((name) => models.get({ namespace, name }) ?? [])
  const isOurs = ({ metadata: { labels = {} } }: Pod): boolean =>
    labels[LABELS.component] === COMPONENTS.collector && labels[LABELS.deviceProfile] === uid
  return {
    settings,
    models: new Map(found.map((model) => [model.metadata.name, model.spec])),
    daemonSet: daemonSets.get({ namespace, name: nameOfDaemonSet(profile) }),
    pods: pods.list(isOurs).map(podView),
    hub: spec.sensors?.length ? await ask(() => hub.readCollection({ profile: uid, namespace })) : undefined,
  }
}
