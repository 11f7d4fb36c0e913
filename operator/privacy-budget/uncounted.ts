// Finds training that published versions state and an account lacks, as after the budget was recreated. Pure.
import { formatEpsilon } from '#crds/privacy-budget/account.ts'
import { describeUnit, isSameUnit } from '#federation/privacy/unit.ts'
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
    const guarantees = privacy?.guarantees.filter(({ dataset }) => dataset === spec.dataset) ?? []
    if (guarantees.length === 0) return []
    const isNoLater = (time: string): boolean => Date.parse(time) <= Date.parse(createdAt)
    // A restored campaign is younger than its version, but its entry has the UID under which it ran.
    const isRestored = (uid: string): boolean => isNoLater(publishedAt.get(uid) ?? '')
    const counted = ledger.entries
      .filter((entry) => isNoLater(entry.createdAt) || isRestored(entry.uid))
      .reduce((sum, { spent }) => sum + spent, ledger.folded?.rounds ?? 0)
    return guarantees.flatMap((guarantee) => {
      const hasGroups = [guarantee.protects, spec.protects].includes('Groups')
      const isOtherUnit = hasGroups && guarantee.protects !== 'Nodes' && !isSameUnit(guarantee, spec)
      const gap = isOtherUnit
        ? `for ${describeUnit(guarantee)}, which the account for ${describeUnit(spec)} cannot count`
        : `but the account covers at most ${counted}`
      return isOtherUnit || guarantee.rounds > counted ? { ...guarantee, model, version, gap } : []
    })
  })
  const [worst] = uncounted.sort((a, b) => b.epsilon - a.epsilon)
  if (!worst) return undefined
  const { model, version, epsilon, rounds, gap } = worst
  return `version ${version} of EdgeModel ${model} states epsilon ${formatEpsilon(epsilon, 2)} after ${rounds} rounds on data set ${spec.dataset}, ${gap}`
}
