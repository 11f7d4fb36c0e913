// Holds out whole groups, such as patients, and detects groups that another split has divided.
import { GROUPS_DIVIDED } from '#federation/wire/reports/data-report.ts'
import { TrainingFailure } from '#federation/wire/training-failures.ts'

import { hashNumbers } from './independent-split.ts'
import type { SplitIndices } from './sample-set.ts'
import { countByClass } from './stratified.ts'
import { listIndices } from './windows/select.ts'

/**
 * Holds out the groups that come closest to `heldOut` samples, in an order that depends only on their ids and the seed.
 * Each side gets at least one group.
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
  const chosen = new Set<number>()
  let count = 0
  for (const { id, size } of drawn.sort((one, other) => one.rank - other.rank).slice(0, -1)) {
    if (count > 0 && count + size / 2 > heldOut) break
    chosen.add(id)
    count += size
  }
  const select = (isHeld: boolean) =>
    listIndices(groups.length, (at) => chosen.has(groups[at] as number) === isHeld)
  return { training: select(false), heldOut: select(true) }
}

function noGroupsError(path: string): TrainingFailure {
  const remedy = "check the data set's groupBy, or choose another evaluation.split"
  return new TrainingFailure(
    'DatasetMismatch',
    `data set ${path}: a Groups split needs at least two groups; ${remedy}`,
  )
}

/** The note leaves the node, so it names no group and no count. */
export function noteDividedGroups(groups: Float64Array, { training, heldOut }: SplitIndices): string[] {
  const held = new Set(Array.from(heldOut, (sample) => groups[sample]))
  if (!training.some((sample) => held.has(groups[sample]))) return []
  return [
    `${GROUPS_DIVIDED}, so the metrics may be too good for new groups; set evaluation.split of the FederatedRound to Groups`,
  ]
}
