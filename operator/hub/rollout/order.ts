// The order in which a version draws its nodes: another one for each version, so that no node is always the first to try, and the same
// after a restart.
import { createHash } from 'node:crypto'

export class DrawingOrder {
  readonly #model: string
  #known: { version: number; of: readonly string[]; nodes: readonly string[] } | undefined

  /** @param model its UID */
  constructor(model: string) {
    this.#model = model
  }

  /** @param nodes the same list as long as it has not changed */
  of(version: number, nodes: readonly string[]): readonly string[] {
    if (this.#known?.version !== version || this.#known.of !== nodes) {
      const ranked = nodes.map((node) => ({ node, rank: this.#rank(version, node) }))
      ranked.sort((a, b) => (a.rank < b.rank ? -1 : 1))
      this.#known = { version, of: nodes, nodes: ranked.map(({ node }) => node) }
    }
    return this.#known.nodes
  }

  #rank(version: number, node: string): string {
    return createHash('sha256').update(`${this.#model}/${version}/${node}`).digest('hex')
  }
}
