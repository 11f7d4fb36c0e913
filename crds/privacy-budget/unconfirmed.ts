// If the hub cannot confirm how many rounds of an ended campaign ran, a budget charges all reserved rounds. This file
// describes these Unconfirmed entries, and builds the patch with which the data's owner can lower the charge. Pure.
import { andMore } from '#util/text/shorten.ts'
import { accountEpsilon, formatEpsilon } from './account.ts'
import type { Account, Entry, PrivacyBudgetSpec } from './privacy-budget.ts'

type Entries = Pick<Account, 'entries' | 'folded'>

/** The patch must raise account.revision. It adds this margin, as campaigns may raise the revision in the meantime. */
const REVISION_MARGIN = 1000

/**
 * Returns how many rounds are known to have run. Entries from releases up to 0.5.0 lack `knownSpent`, so use
 * `lastRound` for them, which is too low only if a round was repeated.
 */
export const countKnown = ({ closed, spent, knownSpent, lastRound }: Entry): number =>
  closed === 'Unconfirmed' ? Math.min(spent, knownSpent ?? lastRound) : spent

export const listUnconfirmed = (account: Entries | undefined): Entry[] =>
  account?.entries.filter((entry) => countKnown(entry) < entry.spent) ?? []

/** Details only the oldest entry with unconfirmed rounds, because the owner corrects one campaign at a time. */
export function describeUnconfirmed(spec: PrivacyBudgetSpec, account: Entries): string | undefined {
  const [entry, ...others] = listUnconfirmed(account)
  if (!entry) return undefined
  const known = countKnown(entry)
  const entries = account.entries.map((each) =>
    each === entry ? { ...each, spent: known, reserved: known } : each,
  )
  const [charged, corrected] = [account, { ...account, entries }].map((each) =>
    formatEpsilon(accountEpsilon(spec, each, 'reserved'), 2),
  )
  const more =
    others.length > 0 ? `; the same applies to ${others[0]?.campaign}${andMore(others.length - 1)}` : ''
  return `the ended campaign ${entry.campaign} is charged all ${entry.spent} reserved rounds, because the hub could not confirm how many ran; with only the ${known} known to have run, the account would be at epsilon ${corrected} instead of ${charged}${more}`
}

/** Returns a JSON patch that lowers the charge to the rounds known to have run. It fails if the entry has changed. */
export function buildCorrection(account: Account): string | undefined {
  const [entry] = listUnconfirmed(account)
  if (!entry) return undefined
  const at = `/account/entries/${account.entries.indexOf(entry)}`
  const known = countKnown(entry)
  return JSON.stringify([
    // In a `test` operation, null matches a field that is absent.
    ...(['uid', 'closed', 'knownSpent', 'lastRound'] as const).map((field) => ({
      op: 'test',
      path: `${at}/${field}`,
      value: entry[field] ?? null,
    })),
    { op: 'replace', path: `${at}/spent`, value: known },
    { op: 'replace', path: `${at}/reserved`, value: known },
    { op: 'replace', path: `${at}/closed`, value: 'Settled' },
    { op: 'replace', path: '/account/revision', value: account.revision + REVISION_MARGIN },
  ])
}
