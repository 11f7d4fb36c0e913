// Memoized node lists: the same array or map is returned until a node changes.
import type { LabelSelector } from '#crds/common/kubernetes.ts'
import type { NodeView } from './types.ts'
import { memoize, memoizeLast } from '#util/memoize.ts'
import { matchesSelector } from './selector.ts'

export const nodesByName: (nodes: readonly NodeView[]) => ReadonlyMap<string, NodeView> = memoize(
  (nodes) => new Map(nodes.map((node) => [node.name, node])),
)

const memoizeSelection = memoizeLast<readonly NodeView[]>()

/** A DeviceProfile's spec, or an EdgeModel's spec.serving. */
export interface NodeSelection {
  nodeSelector: LabelSelector
  includeSites?: boolean | undefined
}

/** A Site is selected only if both sides have opted in. */
export function selectsNode(
  { nodeSelector, includeSites }: NodeSelection,
  namespace: string,
  { labels, site }: NodeView,
): boolean {
  if (site && !(includeSites && site.namespaces.includes(namespace))) return false
  return matchesSelector(nodeSelector, labels)
}

/** Sorted by name. */
export function selectNodes(
  selection: NodeSelection,
  namespace: string,
  nodes: readonly NodeView[],
): readonly NodeView[] {
  return memoizeSelection(selection.nodeSelector, [nodes, namespace, selection.includeSites], () =>
    nodes
      .filter((node) => selectsNode(selection, namespace, node))
      .sort((a, b) => (a.name < b.name ? -1 : 1)),
  )
}
