// Decides from a verdict's scores what federating did, overall and for each node. Pure.
import type { Difference, NodeScores, ShownVerdict } from './verdict.ts'

/** Unknown: there are too few samples for an interval. */
export type Effect = 'Helped' | 'Hurt' | 'Noise' | 'Unknown'

export const hasOwnScores = ({ nodes }: ShownVerdict): boolean => nodes.some(({ own }) => own)

/** Whether the nodes have only test set scores. These cannot show whether federating helped a particular node. */
export const lacksOwnScores = (verdict: ShownVerdict): boolean =>
  verdict.scoredOn === 'TestSet' && !hasOwnScores(verdict)

/** Prefers scores on each node's own data. On a test set, a node may seem to gain from cases that it never sees. */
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

/** Groups the nodes by effect. A doubtful node scores worse than alone, but has too few samples for an interval. */
export function sortNodes(verdict: ShownVerdict): Record<'helped' | 'hurt' | 'doubtful', string[]> {
  const rows = lacksOwnScores(verdict) ? [] : listNodeRows(verdict)
  const list = (effect: Effect, from = rows): string[] =>
    from.filter(({ overAlone }) => findEffect(overAlone, verdict) === effect).map(({ name }) => name)
  const worse = rows.filter(
    ({ overAlone }) => overAlone && findEffect({ ...overAlone, margin: 0 }, verdict) === 'Hurt',
  )
  return { helped: list('Helped'), hurt: list('Hurt'), doubtful: list('Unknown', worse) }
}
