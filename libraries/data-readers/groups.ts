// Holds out whole groups, such as patients, and detects groups that another split has divided.
import { GROUPS_DIVIDED } from '#federation/wire/reports/released-messages.ts'
import { TrainingFailure } from '#federation/wire/training-failures.ts'

import { DatasetFailure } from './dataset-failure.ts'
import { hashNumbers } from './independent-split.ts'
import type { SplitIndices } from './sample-set.ts'
import { countByClass } from './stratified.ts'
import { listIndices } from './windows/select.ts'

/**
 * Draws the groups in an order that depends only on their ids and the seed, and holds out each one that does not take
 * the count further from `heldOut`. Each side gets at least one group: if all are too large, the smallest is held out.
 */
export function splitByGroup(
  groups: Float64Array,
  heldOut: number,
  seed: number,
  path: string,
): SplitIndices {
  const sizes = countByClass(groups)
  if (sizes.size < 2) throw noGroupsError(path)
  const drawn = [...sizes].map(([id, size]) => ({ id, size, rank: hashNumbers(Float64Array.of(seed, id)) }))
  drawn.sort((one, other) => one.rank - other.rank)
  const chosen = new Set<number>()
  let count = 0
  for (const { id, size } of drawn) {
    if (count + size / 2 > heldOut || count + size === groups.length) continue
    chosen.add(id)
    count += size
  }
  if (count === 0) chosen.add(drawn.reduce((least, group) => (group.size < least.size ? group : least)).id)
  const select = (isHeld: boolean) =>
    listIndices(groups.length, (at) => chosen.has(groups[at] as number) === isHeld)
  return { training: select(false), heldOut: select(true) }
}

function noGroupsError(path: string): TrainingFailure {
  const remedy = "check the data set's groupBy, or choose another evaluation.split"
  return new DatasetFailure('DatasetMismatch', path, `a Groups split needs at least two groups; ${remedy}`)
}

/** A node with one group, such as one person's device, divides that group. Otherwise it could evaluate nothing. */
export const isOneGroup = (groups: Float64Array | undefined): boolean =>
  groups !== undefined && groups.length > 0 && groups.every((id) => id === groups[0])

/** The note leaves the node, so it names no group and no count. */
export function noteDividedGroups(
  groups: Float64Array,
  { training, heldOut }: SplitIndices,
  splitsGroups = false,
): string[] {
  const held = new Set(Array.from(heldOut, (sample) => groups[sample]))
  if (!training.some((sample) => held.has(groups[sample]))) return []
  const remedy = splitsGroups
    ? 'the node has no other group to hold out'
    : 'set evaluation.split of the FederatedRound to Groups'
  return [`${GROUPS_DIVIDED}, so the metrics may be too good for new groups; ${remedy}`]
}
