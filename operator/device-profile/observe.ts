// Gathers the input for a DeviceProfile decision: objects from the caches, and collector reports from the hub.
import { needsCollectors } from '#collection/collector-config.ts'
import type { DeclaredModel } from '#collection/describe-model.ts'
import { listModelNames } from '#crds/device-profile/device-profile.ts'
import type { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { isWeightsOnly } from '#federation/artifact/model-format.ts'
import type { CollectionState } from '#federation/wire/generated/tributary.ts'
import { tryHubCall } from '../hub-client/hub-result.ts'
import type { HubResult } from '../hub-client/hub-result.ts'
import type { HubClient } from '#operator/hub-client/hub-client.ts'
import type { DaemonSet } from '#operator/kube/resources.ts'
import type { ObjectRef } from '#operator/kube/types.ts'
import type { DeviceProfile, NodeView, PodView } from '../runtime/types.ts'
import type { Caches } from '../runtime/caches.ts'
import { toNodeViews, toObserved, toPodView } from '../runtime/views.ts'
import { isCollectorOf } from './collector-pods.ts'
import { getDaemonSetName } from './daemon-set.ts'
import type { CollectorPodSettings } from './daemon-set.ts'
import { listProtectedDatasets, type PrivacySources } from './privacy.ts'

export interface Sources extends PrivacySources, Pick<Caches, 'profiles' | 'nodes' | 'pods' | 'daemonSets'> {
  hub: Pick<HubClient, 'readCollection' | 'applyTwinPlan'>
  now: () => number
  /** Absent in environments that never delete namespaces. */
  terminatingNamespaces?: Caches['terminatingNamespaces']
}

export interface Observation {
  now: number
  profile: DeviceProfile
  nodes: readonly NodeView[]
  /** Absent when collectors are disabled, as in a local run, where sensor data sets are plain files. */
  collection?: CollectionView | undefined
  /** Names of data sets with a guarantee or budget. */
  protectedDatasets?: readonly string[]
  isNamespaceTerminating?: boolean | undefined
}

/** The EdgeModels that the profile names. */
export type Models = ReadonlyMap<string, DeclaredModel & Pick<EdgeModelSpec, 'serving'>>

export interface CollectionView {
  settings: CollectorPodSettings
  models: Models
  daemonSet: DaemonSet | undefined
  /** Collector pods that are not running. */
  pods: readonly PodView[]
  /** Collector reports. Absent if the profile has neither collectors nor twins. */
  hub?: HubResult<CollectionState> | undefined
}

export async function observe(
  sources: Sources,
  settings: CollectorPodSettings | undefined,
  ref: ObjectRef,
): Promise<Observation | undefined> {
  const resource = sources.profiles.get(ref)
  if (!resource) return undefined
  const profile = toObserved(resource)
  const collection = settings && (await observeCollection(sources, settings, profile))
  const protectedDatasets = listProtectedDatasets(sources, profile)
  return {
    now: sources.now(),
    profile,
    nodes: toNodeViews(sources.nodes.list()),
    collection,
    protectedDatasets,
    ...(sources.terminatingNamespaces?.get({ name: profile.namespace }) && { isNamespaceTerminating: true }),
  }
}

async function observeCollection(
  { models, pods, daemonSets, hub }: Sources,
  settings: CollectorPodSettings,
  profile: DeviceProfile,
): Promise<CollectionView> {
  const { namespace, uid, spec } = profile
  const modelNames = new Set(listModelNames(spec))
  const found = [...modelNames].flatMap((name) => models.get({ namespace, name }) ?? [])
  return {
    settings,
    models: new Map(
      found.map(({ metadata, spec, status }) => [
        metadata.name,
        { ...spec, isWeightsOnly: isWeightsOnly(status) },
      ]),
    ),
    daemonSet: daemonSets.get({ namespace, name: getDaemonSetName(profile) }),
    pods: pods.list(isCollectorOf(profile)).map(toPodView),
    hub:
      needsCollectors(profile) || profile.status?.twins
        ? await tryHubCall(() => hub.readCollection({ profile: uid, namespace }))
        : undefined,
  }
}
