// Anytime-valid confidence intervals for the rate of bad predictions. They hold at all sample sizes at once, so a gate
// can be evaluated repeatedly (Robbins 1970; Howard, Ramdas, McAuliffe, Sekhon 2021). Pure.
import { sum } from '#util/sum.ts'

/** A node's number of bad predictions out of `total`. */
export interface Count {
  readonly bad: number
  readonly total: number
}

export interface Interval {
  readonly low: number
  readonly high: number
}

/** Probability that the interval ever excludes the true rate, across all evaluations. */
export const ALPHA = 0.05

const BISECTION_STEPS = 60

/** Returns all rates whose e-value is below 1 / error, found by bisection. Counts may be fractional. */
export function computeInterval({ bad, total }: Count, error = ALPHA): Interval {
  if (total <= 0) return { low: 0, high: 1 }
  const limit = Math.log(1 / error)
  const logEValue = createLogEValue({ bad, total })
  const isInside = (share: number): boolean => logEValue(share) < limit
  const findBound = (outside: number): number => {
    if (isInside(outside)) return outside
    let inner = bad / total
    let outer = outside
    for (let i = 0; i < BISECTION_STEPS; i++) {
      const middle = (inner + outer) / 2
      if (isInside(middle)) inner = middle
      else outer = middle
    }
    return inner
  }
  return { low: findBound(0), high: findBound(1) }
}

/** Whether the whole interval is above `share`. This runs per node on every reconcile, so it avoids bisection. */
export function isAbove({ bad, total }: Count, share: number, error: number): boolean {
  return bad > share * total && createLogEValue({ bad, total })(share) >= Math.log(1 / error)
}

/**
 * Pools the counts of several nodes. A node's requests are correlated, so counts are divided by the design effect when
 * nodes differ by more than chance (Rao and Scott 1992).
 */
export function poolCounts(nodes: readonly Count[]): Count {
  const bad = sum(nodes.map((node) => node.bad))
  const total = sum(nodes.map((node) => node.total))
  const share = bad / total
  if (nodes.length < 2 || !(share > 0 && share < 1)) return { bad, total }
  const spread = sum(nodes.map((node) => (node.bad - share * node.total) ** 2))
  const effect = ((nodes.length / (nodes.length - 1)) * spread) / (total * share * (1 - share))
  const divisor = Math.max(1, effect)
  return { bad: bad / divisor, total: total / divisor }
}

/** Returns log e(p), where e(p) = B(s + 1/2, n - s + 1/2) / (π pˢ (1 - p)ⁿ⁻ˢ) and s of n predictions are bad. */
function createLogEValue({ bad, total }: Count): (share: number) => number {
  const good = total - bad
  const beta = logGamma(bad + 0.5) + logGamma(good + 0.5) - logGamma(total + 1) - Math.log(Math.PI)
  return (share) => {
    const badTerm = bad === 0 ? 0 : bad * Math.log(share)
    const goodTerm = good === 0 ? 0 : good * Math.log1p(-share)
    return beta - badTerm - goodTerm
  }
}

/** Lanczos approximation with nine terms, accurate to about 1e-15 in the range used here. */
const LANCZOS = [
  0.99999999999980993, 676.5203681218851, -1259.1392167224028, 771.32342877765313, -176.61502916214059,
  12.507343278686905, -0.13857109526572012, 9.9843695780195716e-6, 1.5056327351493116e-7,
]

function logGamma(x: number): number {
  if (x < 0.5) return Math.log(Math.PI / Math.sin(Math.PI * x)) - logGamma(1 - x)
  const shifted = x - 1
  const series = LANCZOS.reduce((all, term, i) => all + (i === 0 ? term : term / (shifted + i)), 0)
  const base = shifted + LANCZOS.length - 1.5
  return 0.5 * Math.log(2 * Math.PI) + (shifted + 0.5) * Math.log(base) - base + Math.log(series)
}
