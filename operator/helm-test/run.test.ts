// Runs the program behind `helm test` against fake Kubernetes objects. Time advances only when the program waits.
import { expect, it } from 'vitest'
import { HELM_TEST_NAME, LABELS } from '#crds/common/names.ts'
import type { KubeClient } from '../kube/api.ts'
import { runHelmTest } from './run.ts'

const READY = { conditions: [{ type: 'Ready', status: 'True' }] }

const aNode = (name: string, fields = {}) => ({
  metadata: { name, labels: { edge: 'true' } },
  status: READY,
  ...fields,
})
const aCloudPod = (name: string, status: object = READY) => ({
  metadata: { name, labels: { [LABELS.component]: name } },
  spec: { nodeName: 'server', containers: [] },
  status,
})

function aTestPod(node: string, data: object = { running: {} }, check: object = { version: 2 }) {
  const terminated = { exitCode: 0, message: JSON.stringify({ formatVersion: 1, ...check }) }
  const containerStatuses = [
    { name: 'check', state: { running: {} }, lastState: { terminated } },
    { name: 'data', state: data },
  ]
  const metadata = { name: `test-${node}`, ownerReferences: [{ name: HELM_TEST_NAME }] }
  return { metadata, spec: { nodeName: node, containers: [] }, status: { containerStatuses } }
}

const CLOUD = [aCloudPod('operator'), aCloudPod('hub')]
const COMPLETED = { phase: 'Completed', history: [{ updates: 2 }], modelVersion: 'v2', metric: '0.9' }
const HEALTHY = {
  nodes: [aNode('a'), aNode('b')] as object[],
  pods: [...CLOUD, aTestPod('a'), aTestPod('b')] as object[],
  serving: {} as object | undefined,
  model: { versions: [{ version: 1 }] } as object,
  campaign: COMPLETED as object,
  failingReads: 0,
  /** If set, replaces `pods` for the first three seconds. */
  earlyPods: undefined as object[] | undefined,
}

async function follow(changes: Partial<typeof HEALTHY>) {
  const world = { ...HEALTHY, ...changes }
  let nowMs = 0
  const objects: Record<string, object> = {
    DeviceProfile: { spec: { nodeSelector: { matchExpressions: [{ key: 'edge', operator: 'Exists' }] } } },
    EdgeModel: { spec: { serving: world.serving }, status: world.model },
    FederatedRound: {
      spec: { participants: { perRound: 4 }, template: { tolerations: [] } },
      status: world.campaign,
    },
  }
  const client = {
    get: ({ kind }: { kind: string }) => Promise.resolve(objects[kind]),
    listAll: ({ kind }: { kind: string }) => {
      if (world.failingReads-- > 0) return Promise.reject(new Error('refused'))
      const pods = nowMs < 3000 ? (world.earlyPods ?? world.pods) : world.pods
      return Promise.resolve(kind === 'Node' ? world.nodes : pods)
    },
  } as unknown as KubeClient
  const lines: string[] = []
  const sleep = async (ms: number): Promise<void> => void (nowMs += ms)
  const hasPassed = await runHelmTest({
    client,
    namespace: 'system',
    node: 'server',
    print: (line) => lines.push(line),
    now: () => nowMs,
    sleep,
  })
  return { hasPassed, text: lines.join('\n'), waitedSeconds: nowMs / 1000 }
}

it.each([
  { changes: {}, says: 'ok    2 nodes trained v2 in 1 round, with accuracy 0.9.\nok    On each node' },
  { changes: { failingReads: 3 }, says: 'ok    On each node' },
  { changes: { serving: undefined }, says: 'skip  The chart has no agents' },
  {
    changes: { nodes: [...HEALTHY.nodes, aNode('c', { spec: { unschedulable: true } })] },
    says: 'skip  c: the node is cordoned.\nTesting on a, b.',
  },
])('passes, and prints $says', async ({ changes, says }) => {
  const { hasPassed, text } = await follow(changes)
  expect(text).toContain(says)
  expect(hasPassed).toBe(true)
})

const withPod = (pod: object) => ({ pods: [...CLOUD, aTestPod('a'), pod] })
const entry = (reason: string) => [{ node: 'b', reason, message: 'its message' }]
const OFFLINE = { status: { conditions: [{ type: 'Ready', status: 'Unknown', lastTransitionTime: 'noon' }] } }

it.each([
  { changes: { nodes: [] }, says: 'No node matches', waits: false },
  {
    changes: { nodes: [aNode('a'), aNode('b', OFFLINE)] },
    says: 'b: the node has been unreachable since noon',
    waits: false,
  },
  { changes: { pods: [aCloudPod('operator')] }, says: 'The hub has no pod', waits: true },
  {
    changes: { pods: [aCloudPod('operator', {}), aCloudPod('hub')] },
    says: "server: the operator's pod operator is not ready",
    waits: true,
  },
  { changes: { model: {} }, says: "The operator has not written the EdgeModel's status", waits: true },
  {
    changes: { failingReads: Infinity },
    says: "server: the test's pod cannot read from the API server: refused",
    waits: true,
  },
  {
    changes: withPod({ metadata: { name: 'other' } }),
    says: 'b: the DaemonSet tributary-helm-test has no pod',
    waits: true,
  },
  {
    changes: withPod(aTestPod('b', { waiting: { reason: 'ImagePullBackOff' } })),
    says: 'b: pod test-b is not ready (ImagePullBackOff',
    waits: false,
  },
  {
    changes: { campaign: { phase: 'Training', participants: entry('NotConnected') } },
    says: 'b: its message (NotConnected). Check that',
    waits: true,
  },
  {
    changes: { campaign: { ...COMPLETED, history: [{ updates: 1 }], participants: entry('DiskUnusable') } },
    says: 'b: its message (DiskUnusable)',
    waits: false,
  },
  {
    changes: { model: { ...HEALTHY.model, agents: entry('NoAgent') } },
    says: 'b: its message (NoAgent)',
    waits: true,
  },
  {
    changes: withPod(aTestPod('b', undefined, { version: 2, problem: 'it is wrong' })),
    says: 'b: it is wrong',
    waits: true,
  },
  {
    changes: withPod(aTestPod('b', undefined, { version: 3 })),
    says: "b: the test's pod has no prediction of v2",
    waits: true,
  },
])('fails, and prints $says', async ({ changes, says, waits }) => {
  const { hasPassed, text, waitedSeconds } = await follow(changes)
  expect(text).toContain(`FAIL  ${says}`)
  expect(text).not.toContain('FAIL  a:')
  expect({ hasPassed, waitedSeconds }).toEqual({ hasPassed: false, waitedSeconds: waits ? 75 : 0 })
})

it('does not blame a node that is still starting for the image that another node lacks', async () => {
  const lacking = aTestPod('b', { waiting: { reason: 'ErrImageNeverPull' } })
  const starting = aTestPod('a', { waiting: { reason: 'ContainerCreating' } })
  const { text, waitedSeconds } = await follow({
    ...withPod(lacking),
    earlyPods: [...CLOUD, starting, lacking],
  })
  expect(text.match(/^FAIL +\w+/gm)).toEqual(['FAIL  b'])
  expect(waitedSeconds).toBe(3)
})
