/* The edge nodes of the city: one per district, in two zones. */
import { checkNodes } from '../prepared.ts'
import { DISTRICTS } from '../traffic/history.ts'

interface NodeManifest {
  readonly apiVersion: string
  readonly kind: string
  readonly metadata: { readonly name: string; readonly labels: Record<string, string> }
}

/** In the order of the districts. The test cluster has edge nodes of the same names, in the same zones. */
export const NODES = ['edge-a1', 'edge-a2', 'edge-b1', 'edge-b2'] as const

/** Returns the node of each district. */
export function assignDistricts(nodes: readonly string[]): Map<string, string> {
  checkNodes(nodes)
  if (nodes.length !== DISTRICTS.length)
    throw new RangeError(`${nodes.length} nodes: expected ${DISTRICTS.length}, one for each district`)
  return new Map(DISTRICTS.map((district, index) => [district, nodes[index] ?? '']))
}

/** Returns Node manifests for a local run. The northern districts form one zone, and the southern ones another. */
export function buildNodes(nodes: readonly string[]): NodeManifest[] {
  return [...assignDistricts(nodes)].map(([district, name]) => ({
    apiVersion: 'v1',
    kind: 'Node',
    metadata: {
      name,
      labels: {
        'node-role.kubernetes.io/edge': '',
        'topology.kubernetes.io/zone': district.startsWith('north') ? 'zone-a' : 'zone-b',
      },
    },
  }))
}
