// Finds the nodes whose values lie far outside those of the others, as with a column in another unit. The pooled scale
// hides this, and no loss or update stands out. Memory grows with the columns, not with the nodes.
import { formatList } from '#util/text/shorten.ts'
import { EMPTY, getDeviation, type Moments, pool } from './moments.ts'

interface NodeMoments extends Moments {
  readonly node: string
}

interface Column {
  /** The nodes with the lowest and the highest means, ascending. */
  readonly ends: NodeMoments[]
  /** The nodes between them, pooled. */
  middle: Moments
}

/** This many nodes may share the other unit. */
const MAX_NODES = 8
/** In the sum of both deviations. Two even distributions stop overlapping at the square root of 3. */
const MIN_DISTANCE = 1.8
/** As a share of the larger mean. Fahrenheit exceeds it, and machines with different set points seldom do. */
const MIN_CHANGE = 0.44
/** The gap must exceed the range of the other nodes' means by this factor, or the fleet is merely diverse. */
const MIN_GAP = 1.5
/** Values that spread widely around zero overlap in any unit, but a prefix such as kilo changes their magnitude. */
const MIN_FACTOR = 100
/** A smaller factor is evidence if the values keep their shape, and the sizes of the other nodes agree. */
const RESCALED = { factor: 8, shape: 1.5, others: 2 }

export class DistantNodes<Key> {
  readonly #columns = new Map<Key, Column>()

  add(node: string, key: Key, { count, mean, squares }: Moments): void {
    if (count === 0) return
    const column = this.#columns.getOrInsertComputed(key, () => ({ ends: [], middle: EMPTY }))
    const { ends } = column
    ends.push({ node, count, mean, squares })
    ends.sort((one, other) => one.mean - other.mean || (one.node < other.node ? -1 : 1))
    if (ends.length > 2 * MAX_NODES + 2)
      column.middle = ends.splice(MAX_NODES + 1, 1).reduce(pool, column.middle)
  }

  /** Returns the columns of each distant node, in the order of the nodes' names. */
  list(): Map<string, Key[]> {
    const found = [...this.#columns].flatMap(([key, column]) =>
      findDistant(column).map(({ node }) => ({ node, key })),
    )
    found.sort((one, other) => Number(one.node > other.node) - Number(one.node < other.node))
    return new Map(
      [...Map.groupBy(found, ({ node }) => node)].map(([node, own]) => [node, own.map(({ key }) => key)]),
    )
  }
}

/** The text quotes no figure, because the status must not show a node's statistics. */
export function describeDistant(titles: readonly string[]): string {
  return `its values of ${formatList(titles, 5)} lie far outside those of the other nodes. Check which node has another unit, and convert its values with scale and offset in the columns of its own DeviceProfile; its clients must then send converted inputs too`
}

/** Returns the fewest nodes at an end that are far from all others. Of two halves, either may be wrong, so it returns both. */
function findDistant({ ends, middle }: Column): NodeMoments[] {
  for (let size = 1; size <= Math.min(MAX_NODES, ends.length / 2); size++) {
    const found = [ends.toReversed(), ends]
      .filter((order) => isDistant(order.slice(0, size), order.slice(size), middle))
      .flatMap((order) => order.slice(0, size))
    if (found.length > 0) return found
  }
  return []
}

/** Both lists begin with the node that is nearest to the end. */
function isDistant(outer: readonly Moments[], inner: readonly Moments[], middle: Moments): boolean {
  const own = outer.at(-1) ?? EMPTY
  const next = inner[0] ?? EMPTY
  const farthest = inner.at(-1) ?? EMPTY
  const rest = inner.reduce(pool, middle)
  const distance = Math.abs(own.mean - rest.mean)
  const spread = getDeviation(own) + getDeviation(rest)
  const isApart =
    // A column that is constant on each node describes that node.
    [...outer, ...inner].some(({ squares }) => squares > 0) &&
    distance > MIN_DISTANCE * spread &&
    distance > MIN_CHANGE * Math.max(Math.abs(own.mean), Math.abs(rest.mean)) &&
    Math.abs(own.mean - next.mean) > MIN_GAP * Math.abs(next.mean - farthest.mean)
  const isOtherSize = (one: Moments, other: Moments): boolean =>
    one.squares > 0 && other.squares > 0 && getRatio(getSize(one), getSize(other)) > MIN_FACTOR
  return (
    isApart ||
    outer.every((one) => inner.every((other) => isOtherSize(one, other))) ||
    (inner.length > 1 &&
      getRatio(getSize(next), getSize(farthest)) < RESCALED.others &&
      outer.every((one) => isRescaled(one, rest)))
  )
}

/** Skewed values overlap in any unit. A rare event on one node changes the size too, but also the shape. */
function isRescaled(one: Moments, rest: Moments): boolean {
  const factor = getDeviation(one) / getDeviation(rest)
  // A mean near 0 is mostly noise.
  const hasMean = Math.abs(rest.mean) > getDeviation(rest) / 3
  return (
    hasMean &&
    getRatio(factor, 1) > RESCALED.factor &&
    getRatio(one.mean, factor * rest.mean) < RESCALED.shape
  )
}

/** Returns NaN if the signs differ. */
const getRatio = (one: number, other: number): number => Math.exp(Math.abs(Math.log(one / other)))

const getSize = (moments: Moments): number => Math.hypot(moments.mean, getDeviation(moments))
