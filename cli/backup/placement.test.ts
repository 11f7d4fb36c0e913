import { expect, it } from 'vitest'
import type { Node } from '#operator/kube/resources.ts'
import { decidePlacement, type HubLocation, type HubPlacement } from './placement.ts'

const HOSTNAME = 'kubernetes.io/hostname'
const TAINT = 'kubectl taint node a node.kubernetes.io/out-of-service=nodeshutdown:NoExecute'
const HELM =
  "helm upgrade tributary CHART -n system --reuse-values --set 'hub.nodeSelector.kubernetes\\.io/hostname=NEW_NODE,hub.address=NEW_IP:30843'"

function createNode(name: string, ready: 'True' | 'Unknown', spec: Node['spec'] = {}): Node {
  const status = { conditions: [{ type: 'Ready', status: ready }], addresses: [{ address: `ip-${name}` }] }
  return { apiVersion: 'v1', kind: 'Node', metadata: { name, labels: { [HOSTNAME]: name } }, spec, status }
}

const B = createNode('b', 'True')
const LOST = [createNode('a', 'Unknown'), B]
const TAINTED = [
  createNode('a', 'Unknown', { taints: [{ key: 'node.kubernetes.io/out-of-service', effect: 'NoExecute' }] }),
  B,
]
const MOVED = { selector: { [HOSTNAME]: 'b' }, address: 'ip-b:30843', podNode: undefined }
const ON_A: HubLocation = {
  namespace: 'system',
  helmName: 'tributary',
  nodes: [createNode('a', 'True'), B],
  selector: { [HOSTNAME]: 'a' },
  address: 'ip-a:30843',
  podNode: 'a',
  claimHost: 'a',
  claimClass: 'local-path',
  chartClass: undefined,
  isChartClassMissing: false,
}

it.each<[string, Partial<HubLocation>, Partial<HubPlacement>]>([
  ['a healthy hub stays', {}, { commands: [], abandonedHost: undefined, cordoned: [] }],
  ['a chart without a storage class accepts any claim', {}, { abandonedClass: undefined }],
  ["a claim of the chart's class stays", { chartClass: 'local-path' }, { abandonedClass: undefined }],
  [
    'a claim of another class is replaced, also on the same node',
    { chartClass: 'longhorn' },
    { abandonedHost: undefined, abandonedClass: 'local-path' },
  ],
  ['a claim without a class is replaced', { claimClass: '', chartClass: 'longhorn' }, { abandonedClass: '' }],
  [
    'a misspelled class does not cost the only volume',
    { chartClass: 'longhron', isChartClassMissing: true },
    { abandonedClass: undefined, missingClass: 'longhron' },
  ],
  ['a lost node needs both commands', { nodes: LOST }, { commands: [TAINT, HELM] }],
  ['a tainted node needs only Helm', { nodes: TAINTED }, { commands: [HELM] }],
  [
    'a hub that can move needs only the taint',
    { nodes: LOST, selector: {}, address: 'balancer:443', claimHost: undefined },
    { commands: [TAINT], abandonedHost: undefined },
  ],
  ['a volume is not abandoned without the taint', { ...MOVED, nodes: LOST }, { commands: [TAINT] }],
  [
    'after both commands the claim is replaced',
    { ...MOVED, nodes: TAINTED },
    { commands: [], abandonedHost: 'a' },
  ],
  ['a deleted node needs no taint', { ...MOVED, nodes: [B] }, { commands: [], abandonedHost: 'a' }],
  [
    'a cordon is reported',
    { ...MOVED, nodes: [createNode('b', 'True', { unschedulable: true })] },
    { cordoned: ['b'] },
  ],
])('%s', (_, changes, expected) => {
  expect(decidePlacement({ ...ON_A, ...changes })).toMatchObject(expected)
})
