// The operator's informer caches. Every replica keeps them warm, not only the leader.
import { LABELS } from '#crds/common/names.ts'
import { sleep } from '#util/sleep.ts'
import { type HubCertificate, markChangedKeys } from './changed-keys.ts'
import type { Installation } from './deleted-campaigns.ts'
import { SYSTEM_POD_SELECTOR, trimSystemPod } from './system-pods.ts'
import type { Transform, ReadonlyCache } from '../kube/cache.ts'
import { startInformer } from '../kube/informer.ts'
import type { Informer, InformerOptions } from '../kube/informer.ts'
import { daemonSets, namespaces, nodes, pods } from '../kube/resources.ts'
import type { DaemonSet, Namespace, Node, Pod } from '../kube/resources.ts'
import type { KubeObject, ResourceType } from '../kube/types.ts'
import {
  deviceProfiles,
  edgeModels,
  federatedRounds,
  privacyBudgets,
  type SiteResource,
  sites,
} from './custom-resources.ts'
import type {
  DeviceProfileResource,
  EdgeModelResource,
  FederatedRoundResource,
  PrivacyBudgetResource,
} from './custom-resources.ts'
import { trimManagedPod, trimDaemonSet, trimNode, trimResource } from './views.ts'
import type { KubeClient } from '../kube/api.ts'
import { ApiError } from '../kube/errors.ts'
import { withSiteNodes } from './sites.ts'

/** Label selector for objects that the operator created. */
const MANAGED_SELECTOR = `${LABELS.managedBy}=tributary`

type CacheOptions = Pick<InformerOptions<never>, 'client' | 'clock' | 'random' | 'log' | 'metrics'> & {
  installation: Installation
  podSettings: { image: string }
}

export interface Caches {
  campaigns: ReadonlyCache<FederatedRoundResource>
  models: ReadonlyCache<EdgeModelResource>
  profiles: ReadonlyCache<DeviceProfileResource>
  /** Empty and not synced while the CRD is missing, as it may be after an upgrade. */
  budgets: ReadonlyCache<PrivacyBudgetResource>
  /** Like `budgets`, it may lack its CRD. */
  sites: ReadonlyCache<SiteResource>
  /** Nodes and Sites. */
  nodes: ReadonlyCache<Node>
  /** Campaign pods, and unhealthy collector pods. */
  pods: ReadonlyCache<Pod>
  /** Collector DaemonSets. */
  daemonSets: ReadonlyCache<DaemonSet>
  /** The hub's pod, and agent pods that are unhealthy or may be too old. */
  ownPods: ReadonlyCache<Pod>
  /** Empty and not synced while the operator has the role of an older chart. */
  terminatingNamespaces: ReadonlyCache<Namespace>
}

export interface OperatorCaches {
  caches: Caches
  stop: () => Promise<void>
}

/** The caches that the operator waits for. */
export function listCaches(all: Caches): ReadonlyCache<never>[] {
  const { budgets: _budgets, sites: _sites, terminatingNamespaces: _namespaces, ...caches } = all
  return Object.values(caches) as ReadonlyCache<never>[]
}

/** @param trust absent where the hub's certificate cannot change, as in a local run */
export function startCaches(options: CacheOptions, trust?: { certificate: HubCertificate }): OperatorCaches {
  const started: Informer<never>[] = []
  const startCache = <T extends KubeObject>(
    type: ResourceType<T>,
    extra: { transform?: Transform<T>; namespace?: string; labelSelector?: string } = {},
  ): ReadonlyCache<T> => {
    const { client, clock, random, log, metrics } = options
    const informer = startInformer({ client, clock, random, log, metrics, type, ...extra })
    started.push(informer as unknown as Informer<never>)
    return informer.cache
  }
  const siteCache = startCache(sites, { transform: trimResource })
  const onError = (err: unknown): void => options.log.error({ err }, 'cache subscriber failed')
  return {
    caches: {
      campaigns: startCache(federatedRounds, { transform: trimResource }),
      models: startCache(edgeModels, { transform: trimResource }),
      profiles: startCache(deviceProfiles, { transform: trimResource }),
      budgets: startCache(privacyBudgets, { transform: trimResource }),
      sites: siteCache,
      nodes: withSiteNodes(startCache(nodes, { transform: trimNode }), siteCache, onError),
      pods: startCache(pods, {
        transform: (pod) => trimManagedPod(markChangedKeys(pod, trust?.certificate)),
        labelSelector: MANAGED_SELECTOR,
      }),
      daemonSets: startCache(daemonSets, { transform: trimDaemonSet, labelSelector: MANAGED_SELECTOR }),
      ownPods: startCache(pods, {
        transform: (pod) =>
          trimSystemPod(markChangedKeys(pod, trust?.certificate), options.podSettings.image),
        namespace: options.installation.namespace,
        labelSelector: SYSTEM_POD_SELECTOR,
      }),
      terminatingNamespaces: startCache(namespaces, {
        transform: (namespace) => (namespace.metadata.deletionTimestamp ? namespace : undefined),
      }),
    },
    stop: async () => {
      await Promise.all(started.map((informer) => informer.stop()))
    },
  }
}

/** Also waits for the Sites if there are any, because a plan without them would remove their models. */
export async function waitForCaches(caches: Caches, client: KubeClient, signal: AbortSignal): Promise<void> {
  await Promise.all(listCaches(caches).map((cache) => cache.whenSynced(signal)))
  const isAbsent = (error: unknown): boolean => error instanceof ApiError && [403, 404].includes(error.status)
  while (!caches.sites.synced) {
    if (await client.list(sites, { limit: 1 }).then(({ items }) => items.length === 0, isAbsent)) return
    await sleep(500, signal)
  }
}
