// Memoized node lists shared by the reconcilers. Each keeps its identity until a node changes.
import type { LabelSelector } from '#crds/kubernetes.ts'
import type { NodeView } from './objects.ts'
import { once, whileSame } from './once.ts'
import { matches } from './selector.ts'

export const nodesByName: (nodes: readonly NodeView[]) => ReadonlyMap<string, NodeView> = once(
  (nodes) => new Map(nodes.map((node) => [node.name, node])),
)

const keepSelected = whileSame<readonly NodeView[]>()

/** Sorted by name. */
export function selectedNodes(selector: LabelSelector, nodes: readonly NodeView[]): readonly NodeView[] {
  return keepSelected(selector, [nodes], () =>
    nodes.filter(({ labels }) => matches(selector, labels)).sort((a, b) => (a.name < b.name ? -1 : 1)),
  )
}
