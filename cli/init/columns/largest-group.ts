// Finds the subject, such as a patient, with the most rows. If one subject's rows can fill a leaf of a tree, the model
// can reveal that subject's label.
import { findPerson } from '../privacy/choose-unit.ts'
import type { Proposal } from '../proposal.ts'
import { listNames, type RowProfile } from './profile.ts'
import { findSubjects } from './subjects.ts'
import type { TargetFlags } from './target.ts'

/** Finds the group with the most rows. If the user named no group, it also tries the likeliest person ID column. */
export function findLargestGroup(
  columns: readonly RowProfile[],
  groups: readonly RowProfile[],
  flags: TargetFlags,
): Proposal['largestGroup'] {
  if (flags.model !== 'trees') return undefined
  const isGiven = (flags.group ?? flags.given?.settings.groupBy) !== undefined
  const guessed = isGiven ? undefined : (findPerson(columns, flags).person ?? findSubjects(columns)[0])
  return [groups, guessed ? [guessed.column] : []]
    .filter(({ length }) => length > 0)
    .map((keys) => ({ columns: listNames(keys), rows: countLargest(keys, flags.splitBy !== undefined) }))
    .sort((one, other) => other.rows - one.rows)[0]
}

/** Counts the largest group's rows. ID 7 on two nodes counts as two groups, unless the nodes are parts of one table. */
function countLargest(keys: readonly RowProfile[], isOneTable: boolean): number {
  const sizes = new Map<string, number>()
  for (const [node, first] of keys[0]?.cells.entries() ?? [])
    for (const row of first.keys()) {
      const texts = keys.map(({ cells }) => cells[node]?.[row] ?? '')
      const key = [isOneTable ? 0 : node, ...texts].join('\0')
      if (!keys.some(({ missing }, at) => missing.has(texts[at] ?? '')))
        sizes.set(key, (sizes.get(key) ?? 0) + 1)
    }
  return [...sizes.values()].reduce((most, size) => Math.max(most, size), 0)
}
