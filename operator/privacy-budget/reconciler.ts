import type { PrivacyBudgetStatus } from '#crds/privacy-budget/privacy-budget.ts'
import type { KubeClient } from '../kube/api.ts'
import type { Caches } from '../runtime/caches.ts'
import { federatedRounds, privacyBudgets } from '../runtime/custom-resources.ts'
import type { Reconciler } from '../runtime/reconcile.ts'
import { conditionEvents } from '../runtime/status-events.ts'
import { toObserved } from '../runtime/views.ts'
import { decideBudget, type BudgetObservation } from './decide.ts'
import { toBudget } from './ledger.ts'
import type { AccountWrite, Budget } from './types.ts'
import { listReaders } from './readers.ts'
import { writeAccount } from './write.ts'

type Sources = Pick<Caches, 'budgets' | 'campaigns' | 'models' | 'profiles'> & { now: () => number }

export function privacyBudgetReconciler(
  sources: Sources,
  { client }: { client: KubeClient },
): Reconciler<BudgetObservation, PrivacyBudgetStatus, AccountWrite> {
  return {
    type: privacyBudgets,
    observe: async (ref) => {
      const resource = sources.budgets.get(ref)
      if (!resource) return undefined
      const budget = toBudget(resource, listReaders(sources, toObserved(resource).namespace))
      const profiles = sources.profiles.list(({ metadata }) => metadata.namespace === ref.namespace)
      return {
        now: sources.now(),
        budget,
        models: sources.models.list(({ metadata }) => metadata.namespace === ref.namespace),
        vanished: await findVanished(sources, client, budget),
        isDatasetKnown: profiles.some(({ spec }) =>
          spec.datasets.some(({ name }) => name === budget.spec.dataset),
        ),
      }
    },
    subject: ({ budget }) => budget,
    decide: decideBudget,
    transitions: (before, after) => conditionEvents('PrivacyBudget', before?.conditions, after.conditions),
    act: (action) => writeAccount(client, action),
  }
}

/** Asks the API server, because the cache may not have a new campaign yet. */
async function findVanished(
  { campaigns }: Sources,
  client: KubeClient,
  { namespace, ledger }: Budget,
): Promise<Set<string>> {
  const vanished = new Set<string>()
  for (const { campaign: name, uid, closed } of ledger.entries) {
    if (closed || campaigns.get({ namespace, name })?.metadata.uid === uid) continue
    const live = await client.get(federatedRounds, { namespace, name })
    if (live?.metadata.uid !== uid) vanished.add(uid)
  }
  return vanished
}
