// Finds the nodes whose values dominate a column's surveyed scale, for a warning where the survey cannot tell whether
// they are wrong. No loss or update stands out then. Memory grows with the columns, not with the nodes.
import { MAX_RATIO } from '#federation/survey/pooled-column.ts'
import type { DataSummary } from '#federation/wire/generated/tributary.ts'
import { EMPTY, getDeviation, type Moments, pool } from './moments.ts'

interface Column {
  /** The node with the highest deviation. */
  readonly node: string
  readonly top: Moments
  /** All other nodes, pooled. */
  readonly rest: Moments
}

export interface DominantNode {
  readonly node: string
  /** Index of the input column; undefined for the label. */
  readonly place: number | undefined
  /** The node's standard deviation divided by that of the other nodes' pooled values. */
  readonly ratio: number
}

export class DominantNodes {
  readonly #columns = new Map<DominantNode['place'], Column>()

  /** @param summary a summary that the survey has accepted */
  add(node: string, { samples, columns, labels }: Pick<DataSummary, 'samples' | 'columns' | 'labels'>): void {
    if (samples === 0) return
    for (const [place, moments] of columns.entries()) this.#addColumn(place, node, moments)
    const [label] = labels?.columns ?? []
    if (label) this.#addColumn(undefined, node, label)
  }

  /** Highest ratio first. A column that is constant on all other nodes, such as a rare flag, names no node. */
  list(): DominantNode[] {
    return [...this.#columns]
      .map(([place, { node, top, rest }]) => ({ node, place, ratio: getDeviation(top) / getDeviation(rest) }))
      .filter(({ ratio }) => Number.isFinite(ratio) && ratio > MAX_RATIO)
      .sort((a, b) => b.ratio - a.ratio)
  }

  #addColumn(place: DominantNode['place'], node: string, moments: Moments): void {
    if (moments.count === 0) return
    const known = this.#columns.get(place) ?? { node, top: EMPTY, rest: EMPTY }
    const next =
      getDeviation(moments) > getDeviation(known.top)
        ? { node, top: moments, rest: pool(known.rest, known.top) }
        : { ...known, rest: pool(known.rest, moments) }
    this.#columns.set(place, next)
  }
}
