// Combines a PrivacyBudget's account with the one in a backup. Pure. The result never has less spent than either of
// them: if it cannot tell whether both count the same rounds, it counts them twice.
import type { Account, Entry } from '#crds/privacy-budget/privacy-budget.ts'
import type { Ledger } from '#operator/privacy-budget/types.ts'

export function mergeAccounts(live: Account | undefined, saved: Account): Ledger {
  if (!live) return { entries: saved.entries, folded: saved.folded }
  const isLater = continues(live, saved)
  const foldedUntil = isLater && live.folded ? Date.parse(live.folded.createdUntil) : -Infinity
  // A later account has dropped the entries that it folded, and those that returned their whole reservation.
  const isDropped = ({ createdAt, spent }: Entry): boolean =>
    isLater && (spent === 0 || Date.parse(createdAt) <= foldedUntil)
  const missing = saved.entries.filter((entry) => !find(live, entry) && !isDropped(entry))
  return {
    entries: [...missing, ...live.entries.map((entry) => mergeEntries(entry, find(saved, entry)))],
    folded: isLater ? live.folded : addFolded(live.folded, saved.folded),
  }
}

const find = ({ entries }: Account, { uid }: Entry): Entry | undefined =>
  entries.find((entry) => entry.uid === uid)

/** Whether `live` has developed from `saved`, in the same object or after an earlier restore. */
function continues(live: Account, saved: Account): boolean {
  const hasFolded =
    saved.folded?.curve.every((value, order) => value <= (live.folded?.curve[order] ?? 0)) ?? true
  const isSameObject = live.budgetUid === saved.budgetUid && live.revision >= saved.revision
  return hasFolded && (isSameObject || saved.entries.every((entry) => find(live, entry)))
}

function mergeEntries(live: Entry, saved: Entry | undefined): Entry {
  if (!saved || saved.spent <= live.spent) return live
  return { ...saved, reserved: Math.max(saved.reserved, live.reserved) }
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
