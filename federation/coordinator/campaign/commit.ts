// Builds the record of the updates that a round merges. It is sorted by node and holds only what merging needs, so the
// same set always serializes identically.
import type { CommitRecord, UpdateRecord } from '../store/records.ts'

/** @param updates each with `trainedFrom` if it may have been trained from an earlier round */
export function buildCommit(
  updates: Iterable<UpdateRecord & { readonly trainedFrom?: number }>,
  closedMs: number,
): CommitRecord {
  const committed = [...updates]
    .toSorted((a, b) => (a.participant < b.participant ? -1 : 1))
    .map(({ size: _size, acceptedMs: _accepted, countsIn: _round, ...update }) => update)
  return { closedMs, updates: committed }
}
