// Combines a PrivacyBudget's account with the one in a backup. Pure. The result never has less spent than either of
// them: if it cannot tell whether both count the same rounds, it counts them twice.
import type { Account, Entry } from '#crds/privacy-budget/privacy-budget.ts'
import { countKnown } from '#crds/privacy-budget/unconfirmed.ts'
import type { Curve } from '#federation/privacy/accountant.ts'
import { isSameUnit, type PrivacyUnit } from '#federation/privacy/unit.ts'
import { sumBy } from '#util/sum.ts'
import type { Ledger } from '#operator/privacy-budget/types.ts'

/**
 * Whether a saved account keeps its meaning in the live budget. Entries tell Nodes from Rows, but a folded curve does
 * not, and neither names a group. If a rollback dropped the columns from one side, they are taken to be the same.
 */
export function canContinue(live: PrivacyUnit, saved: PrivacyUnit, { folded }: Account): boolean {
  if (live.protects === saved.protects) return !live.groupBy || !saved.groupBy || isSameUnit(live, saved)
  return !folded && ![live.protects, saved.protects].includes('Groups')
}

/** @param getCost what an entry adds to the folded curve */
export function mergeAccounts(
  live: Account | undefined,
  saved: Account,
  getCost: (entry: Entry) => Curve,
): Ledger {
  if (!live) return { entries: saved.entries, folded: saved.folded }
  const isLater = continues(live, saved)
  const foldedUntil = isLater && live.folded ? Date.parse(live.folded.createdUntil) : -Infinity
  // A later account has dropped the entries that it folded, and those that returned their whole reservation.
  const absent = saved.entries.filter((entry) => !find(live, entry) && !(isLater && entry.spent === 0))
  const old = absent.filter(({ createdAt }) => Date.parse(createdAt) <= foldedUntil)
  // After a restore of etcd, the account may have folded later campaigns without ever having had these.
  const isFolded = covers(live, [saved.folded?.curve ?? [], ...old.map(getCost)])
  const missing = isFolded ? absent.filter((entry) => !old.includes(entry)) : absent
  return {
    entries: [...missing, ...live.entries.map((entry) => mergeEntries(entry, find(saved, entry)))],
    folded: isLater ? live.folded : addFolded(live.folded, saved.folded),
  }
}

const find = ({ entries }: Account, { uid }: Entry): Entry | undefined =>
  entries.find((entry) => entry.uid === uid)

/** Sums that are taken in another order differ in their last bits. */
const ROUNDING = 1e-12

const covers = ({ folded }: Account, curves: readonly Curve[]): boolean =>
  folded?.curve.every((value, order) => sumBy(curves, (curve) => curve[order]) <= value * (1 + ROUNDING)) ??
  false

/** Whether `live` has developed from `saved`, in the same object or after an earlier restore. */
function continues(live: Account, saved: Account): boolean {
  const hasFolded =
    saved.folded?.curve.every((value, order) => value <= (live.folded?.curve[order] ?? 0)) ?? true
  const isSameObject = live.budgetUid === saved.budgetUid && live.revision >= saved.revision
  return hasFolded && (isSameObject || saved.entries.every((entry) => find(live, entry)))
}

function mergeEntries(live: Entry, saved: Entry | undefined): Entry {
  if (!saved) return live
  const merged =
    saved.spent <= live.spent ? live : { ...saved, reserved: Math.max(saved.reserved, live.reserved) }
  // The budget's owner can get a refund for rounds that are not known to have run. Keep the higher count of known
  // rounds, so that no round that really ran is refunded.
  const knownSpent = Math.max(countKnown(live), countKnown(saved))
  return knownSpent > countKnown(merged) ? { ...merged, knownSpent } : merged
}

function addFolded(live: Account['folded'], saved: Account['folded']): Account['folded'] {
  if (!live || !saved) return live ?? saved
  return {
    campaigns: live.campaigns + saved.campaigns,
    rounds: live.rounds + saved.rounds,
    createdUntil: live.createdUntil > saved.createdUntil ? live.createdUntil : saved.createdUntil,
    curve: live.curve.map((value, order) => value + (saved.curve[order] ?? 0)),
  }
}
