// Orders nodes for a rollout. Each version gets a different order, so that the same node is not always the canary. The
// order is deterministic and therefore survives a hub restart.
import { createHash } from 'node:crypto'

export class SelectionOrder {
  readonly #modelUid: string
  #cache: { version: number; of: readonly string[]; nodes: readonly string[] } | undefined

  constructor(modelUid: string) {
    this.#modelUid = modelUid
  }

  /** The result is cached by array identity, so pass the same `nodes` array until the nodes change. */
  of(version: number, nodes: readonly string[]): readonly string[] {
    if (this.#cache?.version !== version || this.#cache.of !== nodes) {
      const ranked = nodes.map((node) => ({ node, rank: this.#rank(version, node) }))
      ranked.sort((a, b) => (a.rank < b.rank ? -1 : 1))
      this.#cache = { version, of: nodes, nodes: ranked.map(({ node }) => node) }
    }
    return this.#cache.nodes
  }

  #rank(version: number, node: string): string {
    return createHash('sha256').update(`${this.#modelUid}/${version}/${node}`).digest('hex')
  }
}
