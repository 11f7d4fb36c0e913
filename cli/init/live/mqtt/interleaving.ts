// Tells from timing whether a message field is one machine's state (run, stop) or names separate series (line a, b).
// A machine reports one state at a time, whereas two lines report in parallel. Below, a "text" is one value of the
// field, and an "instant" is a burst of readings that are sent together.
import { listSteps } from '#data-readers/cells/table.ts'
import { sum } from '#util/sum.ts'
import { getQuantile } from '../../columns/order.ts'

export interface Timing {
  /** The time of each reading in milliseconds, in ascending order. */
  readonly times: readonly number[]
  /** For each reading, the number of its instant. Readings that are sent together share one. */
  readonly instants: readonly number[]
}

export interface Pattern {
  /**
   * How the field's values are spread over time.
   * - `simultaneous`: different values arrive together.
   * - `independent`: the most frequent value arrives at a steady rate, whatever arrives in between.
   * - `turns`: like `independent`, but the values alternate and all readings together have a steady rate too.
   * - `irregular`, `successive`: there is no steady rate, and the value changes often or rarely, respectively.
   */
  readonly timing: 'simultaneous' | 'independent' | 'turns' | 'irregular' | 'successive'
  /** Whether each value of the field recurs at a steady rate. */
  readonly isRegular: boolean
  /** Whether all readings together come at a steady rate. */
  readonly hasOneRhythm: boolean
  /** Whether the field splits some measurement into smoother curves, as when line a stays near 10 and b near 90. */
  readonly separatesValues: boolean
}

/** Readings belong to one instant if the gap between them is at most this fraction of the usual gap. */
const INSTANT_SHARE = 0.1
/** The largest gap within an instant, if there are too few readings to measure the usual gap. */
const INSTANT_MS = 50
/** The repetitions that are needed to detect a steady rate. */
const MIN_REPEATS = 3
/** A value that recurs at a steady rate this many times is unlikely to do so by chance. */
const SURE_REPEATS = 10
/** The share of readings that must fit a pattern. The rest allows for lost and delayed messages. */
const NEARLY_ALL = 0.8
/** Sort by arrival if timestamps advance in steps over 4 times as long as the usual pause between messages. */
const COARSER = 4
/** Pauses are steady if they differ by less than this factor. A skipped reading would double a pause. */
const STEADY = 1.5
/** The field counts as changing often if it changes in this share of the readings. */
const OFTEN = 0.25
/**
 * One machine that hops between radio channels can look like several, because `frequency` depends on `channel`. So a
 * value that is fixed per text is evidence only if a quarter of all changing measurements depend on the field.
 */
const MANY = 0.25

/** Sorts the readings by time, and groups those sent together. `order` has their original indexes, earliest first. */
export function groupIntoInstants(
  clocks: readonly (readonly [ownMs: number, arrivedMs: number])[],
): Timing & { order: number[] } {
  const [own = 0, arrived = 0] = [0, 1].map((at) => getUsualPause(clocks.map((each) => each[at] ?? 0)))
  const getTime = (at: number): number => clocks[at]?.[arrived > 0 && COARSER * arrived < own ? 1 : 0] ?? 0
  const order = [...clocks.keys()].sort((one, other) => getTime(one) - getTime(other))
  const times = order.map(getTime)
  const number = (widthMs: number): number[] => {
    let instant = 0
    return times.map((time, at) => (instant += Number(time - (times[at - 1] ?? time) > widthMs)))
  }
  const instants = number(INSTANT_SHARE * getUsualPause(times))
  return { order, times, instants: (instants.at(-1) ?? 0) + 1 < MIN_REPEATS ? number(INSTANT_MS) : instants }
}

/** Returns the median pause, weighted by duration, so that the many short pauses within bursts hardly count. */
function getUsualPause(times: readonly number[]): number {
  const pauses = listSteps(times.toSorted((one, other) => one - other)).sort((one, other) => other - one)
  let rest = sum(pauses) / 2
  return pauses.find((pause) => (rest -= pause) <= 0) ?? 0
}

export function judgeField(
  texts: readonly string[],
  timing: Timing,
  columns: readonly (readonly number[])[],
): Pattern {
  const [common = [], second = []] = [...Map.groupBy(texts.keys(), (at) => texts[at]).values()].sort(
    (one, other) => other.length - one.length,
  )
  const sets = [...Map.groupBy(texts, (_, at) => timing.instants[at]).values()].map((own) => new Set(own))
  const withOthers = sets.filter((set) => set.size > 1 || !set.has(texts[common[0] ?? 0] ?? ''))
  const shared = withOthers.filter(({ size }) => size > 1).length
  const isSimultaneous =
    shared >= NEARLY_ALL * withOthers.length && shared >= Math.min(MIN_REPEATS, sets.length)
  const hasOneRhythm = isSteady(listSteps([...timing.times]))
  const rhythm = isSimultaneous ? 'simultaneous' : findRhythm(common, second, timing.times, hasOneRhythm)
  const changes = texts.filter((text, at) => at > 0 && text !== texts[at - 1]).length
  const isOften = changes >= OFTEN * texts.length
  const distinct = new Set(texts).size
  return {
    timing: rhythm ?? (isOften ? 'irregular' : 'successive'),
    isRegular: isSimultaneous
      ? sets.filter(({ size }) => size === distinct).length >= NEARLY_ALL * sets.length
      : rhythm !== undefined,
    hasOneRhythm,
    // A getter, because most fields never need this value, and it costs a pass over all columns.
    get separatesValues() {
      const moving = columns.map((numbers) => sumChanges(texts, numbers)).filter(({ between }) => between > 0)
      const apart = moving.filter(({ within, between }) => 2 * within < between)
      return apart.some(({ within }) => within > 0 || isSimultaneous || apart.length >= MANY * moving.length)
    },
  }
}

const isSteady = (pauses: readonly number[], usual = pauses): boolean =>
  getQuantile(pauses, NEARLY_ALL) < STEADY * getQuantile(usual, 1 - NEARLY_ALL)

/**
 * Detects parallel senders: line a keeps its steady rate even when line b reports in between. `common` lists the
 * positions in `times` of the most frequent text (a), and `second` those of the next most frequent (b).
 */
function findRhythm(
  common: readonly number[],
  second: readonly number[],
  times: readonly number[],
  hasOneRhythm: boolean,
): 'independent' | 'turns' | undefined {
  const listPauses = (positions: readonly number[]): number[] =>
    listSteps(positions.map((at) => times[at] ?? 0))
  const pauses = listPauses(common)
  const interrupted = pauses.filter((_, at) => (common[at + 1] ?? 0) - (common[at] ?? 0) > 1)
  if (interrupted.length < MIN_REPEATS || !isSteady(interrupted, pauses)) return undefined
  if (interrupted.length < SURE_REPEATS && !isSteady(listPauses(second))) return undefined
  return interrupted.length === pauses.length && hasOneRhythm ? 'turns' : 'independent'
}

function sumChanges(
  texts: readonly string[],
  numbers: readonly number[],
): { within: number; between: number } {
  const last = new Map<string, number>()
  let within = 0
  let between = 0
  for (const [at, text] of texts.entries()) {
    const number = numbers[at] ?? 0
    const same = last.get(text)
    last.set(text, number)
    if (same === undefined || text === texts[at - 1]) continue
    within += Math.abs(number - same)
    between += Math.abs(number - (numbers[at - 1] ?? 0))
  }
  return { within, between }
}
