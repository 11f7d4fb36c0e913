// Divides samples into blocks that are nearly independent of each other, so that their spread shows a score's noise.
import { Random } from '#training/random.ts'
import { sequentialIndices } from '#training/runtime/samples.ts'

/** More blocks would narrow an interval by at most 7 %, and the cost grows with the square of their number. */
export const MAX_BLOCKS = 20
const SEED = 1

export interface Dependence {
  /** The group of each sample, such as its patient. */
  readonly groups?: Float64Array | undefined
  /** The start and end time of each sample. */
  readonly spans?: Float64Array | undefined
}

export interface Blocks {
  readonly blocks: readonly Uint32Array[]
  /** Whether the blocks are consecutive periods of time. */
  readonly arePeriods: boolean
}

export function divideIntoBlocks(count: number, { groups, spans }: Dependence): Blocks {
  const order = sequentialIndices(count)
  const members = groups && [...Map.groupBy(order, (sample) => groups[sample]).values()]
  if (members && (!spans || members.length >= MAX_BLOCKS))
    return { blocks: dealGroups(members), arePeriods: false }
  if (spans) return { blocks: cutIntoPeriods(order, spans), arePeriods: true }
  // Files are often sorted by class, and blocks of one class each would overstate the noise.
  new Random(SEED).shuffle(order)
  return { blocks: cut(order, count), arePeriods: false }
}

/** Each group, from the largest down, goes to the block that is smallest so far. */
function dealGroups(members: readonly number[][]): Uint32Array[] {
  const blocks = Array.from({ length: Math.min(MAX_BLOCKS, members.length) }, (): number[] => [])
  for (const group of members.toSorted((a, b) => b.length - a.length)) {
    const smallest = blocks.reduce((least, block) => (block.length < least.length ? block : least))
    for (const sample of group) smallest.push(sample)
  }
  return blocks.map((block) => Uint32Array.from(block))
}

/** A period is at least as long as a window, and it grows with the series, because errors persist beyond a window. */
function cutIntoPeriods(order: Uint32Array, spans: Float64Array): Uint32Array[] {
  const getStart = (sample: number): number => spans[2 * sample] ?? 0
  order.sort((a, b) => getStart(a) - getStart(b))
  const middle = order[order.length >> 1] ?? 0
  const start = getStart(middle)
  const end = spans[2 * middle + 1] ?? 0
  const overlapping = order.filter(
    (sample) => getStart(sample) <= start && getStart(sample) >= 2 * start - end,
  )
  return cut(order, Math.floor(order.length / Math.max(overlapping.length, 2 * Math.sqrt(order.length))))
}

function cut(order: Uint32Array, wanted: number): Uint32Array[] {
  if (order.length === 0) return []
  const length = Math.max(1, Math.min(MAX_BLOCKS, wanted))
  const getBorder = (block: number): number => Math.floor((block * order.length) / length)
  return Array.from({ length }, (_, block) => order.subarray(getBorder(block), getBorder(block + 1)))
}

/**
 * Joins the blocks of several nodes into at most MAX_BLOCKS. Periods are joined with those at the same position, because
 * the same event, such as a storm, may affect all nodes.
 */
export function joinBlocks<Block>(nodes: readonly (readonly Block[])[], arePeriods: boolean): Block[][] {
  const most = Math.max(...nodes.map(({ length }) => length))
  let dealt = 0
  const placed = nodes.flatMap((blocks) =>
    blocks.map((block, index) => ({
      block,
      place: arePeriods ? Math.floor((index * most) / blocks.length) : dealt++ % MAX_BLOCKS,
    })),
  )
  return [...Map.groupBy(placed, ({ place }) => place).values()].map((all) => all.map(({ block }) => block))
}
