// The operator's informer caches. Every replica keeps them warm, not only the leader.
import { LABELS } from '#crds/common/names.ts'
import { type HubCertificate, markChangedKeys } from './changed-keys.ts'
import type { Installation } from './deleted-campaigns.ts'
import { SYSTEM_POD_SELECTOR, trimSystemPod } from './system-pods.ts'
import type { Transform, ReadonlyCache } from '../kube/cache.ts'
import { startInformer } from '../kube/informer.ts'
import type { Informer, InformerOptions } from '../kube/informer.ts'
import { daemonSets, nodes, pods } from '../kube/resources.ts'
import type { DaemonSet, Node, Pod } from '../kube/resources.ts'
import type { KubeObject, ResourceType } from '../kube/types.ts'
import { deviceProfiles, edgeModels, federatedRounds, privacyBudgets } from './custom-resources.ts'
import type {
  DeviceProfileResource,
  EdgeModelResource,
  FederatedRoundResource,
  PrivacyBudgetResource,
} from './custom-resources.ts'
import { trimManagedPod, trimDaemonSet, trimNode, trimResource } from './views.ts'

/** Label selector for objects that the operator created. */
const MANAGED_SELECTOR = `${LABELS.managedBy}=tributary`

type CacheOptions = Pick<InformerOptions<never>, 'client' | 'clock' | 'random' | 'log' | 'metrics'> & {
  installation: Installation
}

export interface Caches {
  campaigns: ReadonlyCache<FederatedRoundResource>
  models: ReadonlyCache<EdgeModelResource>
  profiles: ReadonlyCache<DeviceProfileResource>
  /** Empty and not synced while the CRD is missing, as it may be after an upgrade. */
  budgets: ReadonlyCache<PrivacyBudgetResource>
  nodes: ReadonlyCache<Node>
  /** Campaign pods, and unhealthy collector pods. */
  pods: ReadonlyCache<Pod>
  /** Collector DaemonSets. */
  daemonSets: ReadonlyCache<DaemonSet>
  /** The hub's pod, and unhealthy agent pods. */
  ownPods: ReadonlyCache<Pod>
}

export interface OperatorCaches {
  caches: Caches
  stop: () => Promise<void>
}

/** The caches that the operator waits for. */
export function listCaches({ budgets: _optional, ...caches }: Caches): ReadonlyCache<never>[] {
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
  return {
    caches: {
      campaigns: startCache(federatedRounds, { transform: trimResource }),
      models: startCache(edgeModels, { transform: trimResource }),
      profiles: startCache(deviceProfiles, { transform: trimResource }),
      budgets: startCache(privacyBudgets, { transform: trimResource }),
      nodes: startCache(nodes, { transform: trimNode }),
      pods: startCache(pods, {
        transform: (pod) => trimManagedPod(markChangedKeys(pod, trust?.certificate)),
        labelSelector: MANAGED_SELECTOR,
      }),
      daemonSets: startCache(daemonSets, { transform: trimDaemonSet, labelSelector: MANAGED_SELECTOR }),
      ownPods: startCache(pods, {
        transform: (pod) => trimSystemPod(markChangedKeys(pod, trust?.certificate)),
        namespace: options.installation.namespace,
        labelSelector: SYSTEM_POD_SELECTOR,
      }),
    },
    stop: async () => {
      await Promise.all(started.map((informer) => informer.stop()))
    },
  }
}
