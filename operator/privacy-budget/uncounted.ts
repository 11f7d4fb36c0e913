// Finds training that published versions state and an account lacks, as after the budget was recreated. Pure.
import { formatEpsilon } from '#crds/privacy-budget/account.ts'
import type { EdgeModelResource } from '../runtime/custom-resources.ts'
import type { Budget } from './types.ts'

/**
 * Describes the version with the highest epsilon among those that depend on more rounds than the account can explain.
 * It compares rounds, because the epsilons may be for different deltas.
 */
export function describeUncounted(
  { spec, ledger }: Pick<Budget, 'spec' | 'ledger'>,
  models: readonly EdgeModelResource[],
): string | undefined {
  const versions = models.flatMap(({ metadata, status }) =>
    (status?.versions ?? []).map((version) => ({ ...version, model: metadata.name })),
  )
  // A campaign may publish several versions. The earliest comes last, so the map keeps it.
  const publishedAt = new Map(
    versions
      .toSorted((a, b) => Date.parse(b.createdAt) - Date.parse(a.createdAt))
      .map(({ federatedRound, createdAt }) => [federatedRound, createdAt]),
  )
  const uncounted = versions.flatMap(({ model, version, createdAt, privacy }) => {
    const guarantee = privacy?.guarantees.find(({ dataset }) => dataset === spec.dataset)
    if (!guarantee) return []
    const isNoLater = (time: string): boolean => Date.parse(time) <= Date.parse(createdAt)
    // A restored campaign is younger than its version, but its entry has the UID under which it ran.
    const isRestored = (uid: string): boolean => isNoLater(publishedAt.get(uid) ?? '')
    const counted = ledger.entries
      .filter((entry) => isNoLater(entry.createdAt) || isRestored(entry.uid))
      .reduce((sum, { spent }) => sum + spent, ledger.folded?.rounds ?? 0)
    return guarantee.rounds > counted ? { ...guarantee, model, version, counted } : []
  })
  const [worst] = uncounted.sort((a, b) => b.epsilon - a.epsilon)
  if (!worst) return undefined
  const { model, version, epsilon, rounds, counted } = worst
  return `version ${version} of EdgeModel ${model} states epsilon ${formatEpsilon(epsilon, 2)} after ${rounds} rounds on data set ${spec.dataset}, but the account covers at most ${counted}`
}
