// Changes to an account. Pure. No function here lowers what an entry has spent.
import { accountCurve, entryCurve } from '#crds/privacy-budget/account.ts'
import { ACCOUNT_FORMAT, GROUPS_FORMAT, MAX_ENTRIES } from '#crds/privacy-budget/privacy-budget.ts'
import type { Entry, PrivacyBudgetSpec } from '#crds/privacy-budget/privacy-budget.ts'
import { findCondition } from '#crds/common/find-condition.ts'
import { boundsUnit, getUnit } from '#federation/privacy/unit.ts'
import { formatTimestamp, isConditionTrue } from '../runtime/conditions.ts'
import type { PrivacyBudgetResource } from '../runtime/custom-resources.ts'
import type { FederatedRound } from '../runtime/types.ts'
import { toObserved } from '../runtime/views.ts'
import { getGuaranteeMechanism, inferRevision } from './mechanism.ts'
import type { Reader } from './readers.ts'
import type { AccountWrite, Budget, Ledger } from './types.ts'
import { toSortedJson } from '#util/sorted-json.ts'

/** Closed entries that stay readable. With the open ones, an account has at most about 100 KB. */
const MAX_CLOSED_ENTRIES = 64

/** @param campaigns those of the budget's namespace */
export function toBudget(resource: PrivacyBudgetResource, campaigns: readonly Reader[]): Budget {
  const { spec, account } = resource
  const stored = { entries: readEntries(account), folded: account?.folded }
  const ledger = campaigns.reduce<Ledger>((before, campaign) => adopt(before, campaign, spec), stored)
  return { ...toObserved(resource), account, ledger }
}

/**
 * An account of format 2 has an entry with `exchangesRows`, unless a rollback to 0.3.0 made the API server drop that
 * field. Nobody knows any longer which entries had it, so all that could have are charged the higher cost.
 */
function readEntries(account: Budget['account']): Entry[] {
  const entries = account?.entries ?? []
  if (account?.formatVersion !== 2 || getFormatVersion({ entries }) === 2) return entries
  return entries.map((entry) =>
    entry.mechanism.type === 'Rows'
      ? { ...entry, mechanism: { ...entry.mechanism, exchangesRows: true } }
      : entry,
  )
}

export const isTooNew = ({ account }: Budget): boolean => (account?.formatVersion ?? 0) > ACCOUNT_FORMAT

export const findEntry = ({ entries }: Ledger, uid: string): Entry | undefined =>
  entries.find((entry) => entry.uid === uid)

/** An entry that has spent nothing yet. Undefined if the campaign has no guarantee. */
export function createEntry(
  { name, uid, createdAt, spec }: FederatedRound,
  revision: number,
): Entry | undefined {
  const mechanism = getGuaranteeMechanism(spec, revision)
  const names = { campaign: name, uid, ...(spec.modelRef && { model: spec.modelRef.name }) }
  return (
    mechanism && {
      ...names,
      createdAt: formatTimestamp(createdAt),
      mechanism,
      reserved: 0,
      spent: 0,
      lastRound: 0,
    }
  )
}

/** Adds or replaces the entry. An open one without any round is left out. */
export function withEntry(ledger: Ledger, entry: Entry): Ledger {
  const replaced = ledger.entries.map((each) => (each.uid === entry.uid ? entry : each))
  const entries = findEntry(ledger, entry.uid) ? replaced : [...replaced, entry]
  return {
    ...ledger,
    entries: entries.filter(({ reserved, closed }) => reserved > 0 || closed !== undefined),
  }
}

/** Charges the rounds up to `round` that the entry lacks, as in a budget that is new or comes from a backup. */
export function catchUp(entry: Entry, round: number): Entry {
  if (round <= entry.lastRound) return entry
  const { lastRun: _ofAnEarlierRound, ...rest } = entry
  const spent = entry.spent + round - entry.lastRound
  return { ...rest, spent, reserved: Math.max(entry.reserved, spent), lastRound: round }
}

/** The account may be from a backup that lacks later rounds, so without the hub's word nothing is returned. */
export function closeEntry(entry: Entry, closed: NonNullable<Entry['closed']>): Entry {
  if (closed === 'Settled') return { ...entry, reserved: entry.spent, closed }
  const rounds = Math.max(entry.reserved, entry.spent)
  return { ...entry, reserved: rounds, spent: rounds, closed, knownSpent: entry.spent }
}

/** Like a ResourceQuota, a budget counts the objects that already exist. */
function adopt(ledger: Ledger, campaign: Reader, spec: PrivacyBudgetSpec): Ledger {
  const { round = 0, observedUid = campaign.uid } = campaign.status ?? {}
  if (![campaign.spec.dataset, campaign.labelDataset].includes(spec.dataset) || round === 0) return ledger
  // A restored status describes the rounds of the earlier UID.
  const known = findEntry(ledger, observedUid)
  const entry = known ?? createAdopted({ ...campaign, uid: observedUid }, spec)
  if (!entry || entry.closed) return ledger
  if (known || !isOver(campaign)) return withEntry(ledger, catchUp(entry, getReleasedRound(campaign, entry)))
  if (mayBeCounted(ledger, campaign)) return ledger
  return withEntry(ledger, closeEntry(catchUp(entry, round), 'Settled'))
}

function createAdopted(campaign: Reader, spec: PrivacyBudgetSpec): Entry | undefined {
  const guarantee = campaign.spec.privacy?.guarantee
  return guarantee && boundsUnit(getUnit(guarantee), spec)
    ? createEntry(campaign, inferRevision(campaign))
    : undefined
}

export const isOver = ({ deleting, status }: FederatedRound): boolean =>
  deleting || ['Complete', 'Failed'].some((type) => isConditionTrue(status?.conditions, type))

/** The last round that the status shows to be finished (Nodes) or assigned (Rows). */
function getReleasedRound({ status }: FederatedRound, { mechanism }: Entry): number {
  return (mechanism.type === 'Rows' ? status?.round : status?.history?.[0]?.round) ?? 0
}

/** Whether an ended campaign without an entry was folded, or is in the account under an earlier UID. */
function mayBeCounted({ entries, folded }: Ledger, campaign: FederatedRound): boolean {
  const { uid, name, createdAt, status } = campaign
  const isRestored =
    (status?.observedUid ?? uid) !== uid || findCondition(campaign, 'Complete')?.reason === 'Restored'
  if (isRestored) return folded !== undefined || entries.some((entry) => entry.campaign === name)
  return folded !== undefined && createdAt <= Date.parse(folded.createdUntil)
}

/** Returns no action if the account already says this. */
export function planAccountWrite(budget: Budget, ledger: Ledger): AccountWrite[] {
  const { namespace, name, uid, resourceVersion, account, spec } = budget
  const next = fold(ledger, spec)
  const stored = { entries: account?.entries ?? [], folded: account?.folded }
  // The write takes the field over from the tool that restored it, whose next apply would try to remove it.
  const isRestored = account !== undefined && account.budgetUid !== uid
  const isUnchanged = !isRestored && !lacksUnit(budget) && toSortedJson(next) === toSortedJson(stored)
  if (isTooNew(budget) || isUnchanged) return []
  const format =
    spec.protects === 'Groups'
      ? { formatVersion: GROUPS_FORMAT, ...(spec.groupBy && { groupBy: spec.groupBy }) }
      : { formatVersion: getFormatVersion(next) }
  const revision = (account?.revision ?? 0) + 1
  return [
    {
      kind: 'writeAccount',
      budget: { namespace, name, uid, resourceVersion },
      account: { ...format, revision, budgetUid: uid, ...next },
    },
  ]
}

/** A budget for groups gets an account at once, because only its format stops release 0.4.0 after a rollback. */
function lacksUnit({ spec, account }: Budget): boolean {
  if (spec.protects !== 'Groups') return false
  return account?.formatVersion !== GROUPS_FORMAT || (spec.groupBy !== undefined && !account.groupBy)
}

/** Release 0.3.0 would ignore `exchangesRows` and charge too little. It reads all else, including a folded curve. */
function getFormatVersion({ entries }: Ledger): number {
  return entries.some(({ mechanism }) => mechanism.exchangesRows) ? 2 : 1
}

/** Keeps the account bounded. Curves add up, so folding changes no epsilon, whatever delta the owner chooses later. */
function fold(ledger: Ledger, { protects }: PrivacyBudgetSpec): Ledger {
  const { entries, folded } = ledger
  const closed = entries.filter(
    (entry) =>
      entry.closed !== undefined && entryCurve(entry, entry.reserved, protects).every(Number.isFinite),
  )
  const excess = Math.max(0, closed.length - MAX_CLOSED_ENTRIES, entries.length - MAX_ENTRIES)
  const old = closed.slice(0, excess)
  if (old.length === 0) return ledger
  const times = [...old.map(({ createdAt }) => createdAt), ...(folded ? [folded.createdUntil] : [])]
  return {
    entries: entries.filter((entry) => !old.includes(entry)),
    folded: {
      campaigns: (folded?.campaigns ?? 0) + old.length,
      rounds: old.reduce((sum, { spent }) => sum + spent, folded?.rounds ?? 0),
      createdUntil: formatTimestamp(Math.max(...times.map((time) => Date.parse(time)))),
      curve: [...accountCurve(protects, { entries: old, folded }, 'reserved')],
    },
  }
}
