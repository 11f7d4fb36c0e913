// Decides from a verdict's scores what federating did, overall and for each node. Pure.
import type { Difference, NodeScores, ShownVerdict } from './verdict.ts'

/** Unknown: there are too few samples for an interval. */
export type Effect = 'Helped' | 'Hurt' | 'Noise' | 'Unknown'

export const hasOwnScores = ({ nodes }: ShownVerdict): boolean => nodes.some(({ own }) => own)

/** Scores on a test set do not show the effect on a node, so none is claimed. */
export const lacksOwnScores = (verdict: ShownVerdict): boolean =>
  verdict.scoredOn === 'TestSet' && !hasOwnScores(verdict)

/** A specialized node would seem to gain on a test set, whose other cases it never meets. */
export function listNodeRows(verdict: ShownVerdict): NodeScores[] {
  return hasOwnScores(verdict) ? verdict.nodes.map(({ name, own }) => ({ name, ...own })) : verdict.nodes
}

export function findEffect(difference: Difference | undefined, { better }: ShownVerdict): Effect | undefined {
  if (!difference) return undefined
  const { value, margin } = difference
  if (margin === undefined) return 'Unknown'
  if (Math.abs(value) <= margin) return 'Noise'
  return value > 0 === (better === 'Higher') ? 'Helped' : 'Hurt'
}

/** Doubtful nodes are worse off, but have too few samples for an interval. Small sites often are both. */
export function sortNodes(verdict: ShownVerdict): Record<'helped' | 'hurt' | 'doubtful', string[]> {
  const rows = lacksOwnScores(verdict) ? [] : listNodeRows(verdict)
  const list = (effect: Effect, from = rows): string[] =>
    from.filter(({ overAlone }) => findEffect(overAlone, verdict) === effect).map(({ name }) => name)
  const worse = rows.filter(
    ({ overAlone }) => overAlone && findEffect({ ...overAlone, margin: 0 }, verdict) === 'Hurt',
  )
  return { helped: list('Helped'), hurt: list('Hurt'), doubtful: list('Unknown', worse) }
}
