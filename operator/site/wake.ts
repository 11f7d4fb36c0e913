// Enqueues the Sites whose assignments a change may affect.
import { PURPOSE_ANNOTATION } from '#crds/common/names.ts'
import type { Change } from '../kube/cache.ts'
import type { WorkQueue } from '../kube/queue.ts'
import type { KubeObject } from '../kube/types.ts'
import type { Caches } from '../runtime/caches.ts'
import type { FederatedRoundResource } from '../runtime/custom-resources.ts'
import { hasEnded } from '../runtime/views.ts'
import { affectsOthers } from '../runtime/wake.ts'

export function wakeSites(caches: Caches, queue: WorkQueue): () => void {
  const wake = (change: Change<KubeObject>): void => {
    const { namespace = '' } = change.object.metadata
    for (const { metadata, spec } of caches.sites.values())
      if (spec.namespaces.includes(namespace)) queue.add(metadata.name)
  }
  const getStage = (campaign: FederatedRoundResource): string =>
    `${hasEnded(campaign)} ${campaign.status?.phase === 'Suspended'} ${campaign.metadata.annotations?.[PURPOSE_ANNOTATION]}`
  const subscriptions = [
    caches.sites.subscribe(({ key }) => queue.add(key)),
    caches.nodes.subscribe(({ key }) => caches.sites.get(key) && queue.add(key)),
    caches.campaigns.subscribe((change) => {
      const isNewStage = change.type === 'modified' && getStage(change.object) !== getStage(change.previous)
      if (isNewStage || affectsOthers(change)) wake(change)
    }),
    ...[caches.models, caches.profiles].map((cache) =>
      cache.subscribe((change) => affectsOthers(change) && wake(change)),
    ),
  ]
  return () => {
    for (const unsubscribe of subscriptions) unsubscribe()
  }
}
