// Pools a column over the nodes, without those whose values are absurd. One error code such as 999999 would otherwise
// shrink the scaled values of all nodes to nearly zero. Nodes are summed in groups of a similar magnitude, so memory
// does not grow with their number, and the result does not depend on their order.
import { addSums, type ColumnSums, getSpread, NO_SUMS, type Spread, toSums } from './sums.ts'
import type { ColumnSummary } from './summary.ts'

interface Group {
  /** Coarse nodes have a few rows that dominate. */
  readonly kind: 'exact' | 'coarse' | 'constant'
  /** The binary exponent of the nodes' deviation, or of their constant. */
  readonly exponent: number
  sums: ColumnSums
  /** The first nodes by name. */
  readonly names: string[]
}

export interface PooledSums {
  readonly all: ColumnSums
  /** The nodes that set the scale. */
  readonly sound: ColumnSums
  /** Some or all of the other nodes. */
  readonly absurd: readonly string[]
}

/** In deviations of the other nodes. Differences between their means widen it, so ordinary skew stays far below. */
export const MAX_RATIO = 30
/** A code in up to a fifth of the rows moves the mean by at most this share of the deviation. */
const MAX_SHIFT_BY_CODES = 0.5
/**
 * Values that have moved as a whole may be another operating range, unless they are this many times as large as the
 * others. A constant needs less, because a column that varies elsewhere is then stuck.
 */
const MAX_SIZE = { varying: 100, constant: 5 }
/** In binary exponents. Without a gap below it, a node is only the widest of a diverse fleet. */
const MIN_GAP = 3
/** The status names no more nodes. */
const MAX_NAMES = 50

export class PooledColumn {
  readonly #groups = new Map<string, Group>()

  add(node: string, column: ColumnSummary): void {
    const { count, mean, squares, coarse } = column
    const kind = squares === 0 ? 'constant' : coarse ? 'coarse' : 'exact'
    const size = kind === 'constant' ? mean : Math.sqrt(squares / count)
    const exponent = Math.floor(Math.log2(Math.abs(size)))
    const group = this.#groups.getOrInsertComputed(`${kind} ${size < 0} ${exponent}`, () => ({
      kind,
      exponent,
      sums: NO_SUMS,
      names: [],
    }))
    group.sums = addSums(group.sums, toSums(column))
    if (count === 0) return
    group.names.push(node)
    group.names.sort().splice(MAX_NAMES)
  }

  getSums(): PooledSums {
    const groups = [...this.#groups.values()]
    const absurd = findAbsurd(groups)
    return {
      all: pool(groups),
      sound: pool(groups.filter((group) => !absurd.includes(group))),
      absurd: absurd.flatMap(({ names }) => names).sort(),
    }
  }
}

const pool = (groups: readonly Group[]): ColumnSums => groups.map(({ sums }) => sums).reduce(addSums, NO_SUMS)

const countNodes = (groups: readonly Group[], kind: Group['kind']): number =>
  pool(groups.filter((group) => group.kind === kind)).nodes

/** Tries the lowest limit for the deviation first, so that a large code does not hide a smaller one. */
function findAbsurd(groups: readonly Group[]): Group[] {
  const constant = groups.filter(({ kind }) => kind === 'constant')
  const varying = groups.filter(({ kind }) => kind !== 'constant')
  const exponents = varying.map(({ exponent }) => exponent).sort((a, b) => a - b)
  const end = constant.length > 0 ? Infinity : -Infinity
  for (const limit of exponents.filter((each, at) => (exponents[at + 1] ?? end) - each >= MIN_GAP)) {
    const narrow = varying.filter(({ exponent }) => exponent <= limit)
    const usual = getSpread(pool(narrow))
    const stuck = constant.filter(({ sums }) => isStuck(getSpread(sums), usual))
    const sound = [...narrow, ...constant.filter((group) => !stuck.includes(group))]
    const suspects = [...varying.filter(({ exponent }) => exponent > limit), ...stuck]
    if (areAbsurd(suspects, sound)) return suspects
  }
  return []
}

function areAbsurd(suspects: readonly Group[], sound: readonly Group[]): boolean {
  const rest = pool(sound)
  const witnesses = countNodes(sound, 'exact')
  // A column that is constant or rare on most nodes has no usual spread.
  if (2 * witnesses <= rest.nodes) return false
  // Coarse nodes do not outvote the others, because most of their rows are far below their deviation.
  const lead = witnesses - countNodes(suspects, 'exact') - countNodes(suspects, 'constant')
  const usual = getSpread(rest)
  return suspects.every(({ kind, sums }) => {
    if (kind === 'constant') return lead > 0
    const own = getSpread(sums)
    if (own.deviation <= MAX_RATIO * usual.deviation) return false
    const hasCodes = Math.abs(own.mean - usual.mean) <= MAX_SHIFT_BY_CODES * own.deviation
    // Of two halves in different units, either may be wrong.
    return hasCodes ? lead >= 0 : lead > 0 && getSize(own) > MAX_SIZE.varying * getSize(usual)
  })
}

const isStuck = (own: Spread, usual: Spread): boolean =>
  Math.abs(own.mean - usual.mean) > MAX_RATIO * usual.deviation &&
  getSize(own) > MAX_SIZE.constant * getSize(usual)

const getSize = ({ mean, deviation }: Spread): number => Math.hypot(mean, deviation)
