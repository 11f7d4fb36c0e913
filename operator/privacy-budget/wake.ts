// Enqueues budgets, and the campaigns that depend on them.
import type { WorkQueue } from '../kube/queue.ts'
import { toKey, type KubeObject } from '../kube/types.ts'
import type { Caches } from '../runtime/caches.ts'
import type {
  EdgeModelResource,
  FederatedRoundResource,
  PrivacyBudgetResource,
} from '../runtime/custom-resources.ts'
import { hasEnded } from '../runtime/views.ts'

/** Enqueues every budget, then subscribes to the caches. Returns the unsubscribe function. */
export function wakeOnBudgets(
  caches: Caches,
  queues: Record<'budgets' | 'campaigns', WorkQueue>,
): () => void {
  const wakeBudgets = (changed: KubeObject): void => {
    for (const { metadata } of caches.budgets.values())
      if (metadata.namespace === changed.metadata.namespace) queues.budgets.add(toKey(metadata))
  }
  const onBudget = (budget: PrivacyBudgetResource): void => {
    queues.budgets.add(toKey(budget.metadata))
    // An ended campaign still has to return what it has reserved.
    const open = new Set(budget.account?.entries.flatMap(({ uid, closed }) => (closed ? [] : [uid])))
    for (const campaign of caches.campaigns.values()) {
      const { namespace, uid = '' } = campaign.metadata
      if (namespace !== budget.metadata.namespace) continue
      if (open.has(uid) || (!hasEnded(campaign) && reads(caches, campaign, budget.spec.dataset)))
        queues.campaigns.add(toKey(campaign.metadata))
    }
  }
  for (const budget of caches.budgets.values()) onBudget(budget)
  const subscriptions = [
    caches.budgets.subscribe(({ object }) => onBudget(object)),
    caches.campaigns.subscribe(({ type, object }) => {
      if (object.spec.privacy?.guarantee && (type !== 'modified' || hasEnded(object))) wakeBudgets(object)
    }),
    caches.models.subscribe((change) => {
      if (change.type !== 'modified' || listVersions(change.object) !== listVersions(change.previous))
        wakeBudgets(change.object)
    }),
    caches.profiles.subscribe((change) => {
      if (change.type !== 'modified' || change.object.spec !== change.previous.spec)
        wakeBudgets(change.object)
    }),
  ]
  return () => {
    for (const unsubscribe of subscriptions) unsubscribe()
  }
}

const listVersions = ({ status }: EdgeModelResource): string | undefined =>
  status?.versions?.map(({ version }) => version).join()

/** With outputs.later, the labels come from a second data set. */
function reads({ models }: Caches, { metadata, spec }: FederatedRoundResource, dataset: string): boolean {
  const model = spec.modelRef && models.get({ ...metadata, name: spec.modelRef.name })
  return [spec.dataset, spec.evaluators?.dataset, model?.spec.outputs?.[0]?.later?.dataset].includes(dataset)
}
