// Memoized node lists: the same array or map is returned until a node changes.
import type { LabelSelector } from '#crds/common/kubernetes.ts'
import type { NodeView } from './types.ts'
import { memoize, memoizeLast } from '#lib/memoize.ts'
import { matchesSelector } from './selector.ts'

export const nodesByName: (nodes: readonly NodeView[]) => ReadonlyMap<string, NodeView> = memoize(
  (nodes) => new Map(nodes.map((node) => [node.name, node])),
)

const memoizeSelection = memoizeLast<readonly NodeView[]>()

/** Sorted by name. */
export function selectNodes(selector: LabelSelector, nodes: readonly NodeView[]): readonly NodeView[] {
  return memoizeSelection(selector, [nodes], () =>
    nodes
      .filter(({ labels }) => matchesSelector(selector, labels))
      .sort((a, b) => (a.name < b.name ? -1 : 1)),
  )
}
