// Builds a round's commit record. Updates are sorted by node, so the same set always serializes identically.
import type { CommitRecord, UpdateRecord } from '../store/records.ts'

/** @param updates late updates must include `trainedFrom` */
export function buildCommit(
  updates: Iterable<UpdateRecord & { readonly trainedFrom?: number }>,
  closedMs: number,
): CommitRecord {
  const committed = [...updates]
    .toSorted((a, b) => (a.participant < b.participant ? -1 : 1))
    .map(({ size: _size, acceptedMs: _accepted, countsIn: _round, ...update }) => update)
  return { closedMs, updates: committed }
}
