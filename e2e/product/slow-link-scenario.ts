// Slow-link scenario: the kernel limits everything that one node sends, including its kubelet's traffic, to 2 kB/s.
import { API_VERSION } from '#crds/common/names.ts'
import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { modelBytes, node, weight, x } from '#training/testdata/models.ts'
import { EXAMPLE, withSpec } from './campaign-namespace.ts'
import { type Ref, waitForCompletion, waitForRound } from './campaign-status.ts'
import { readManifest } from './example.ts'
import { edgeNodes, listObjects, namespaceManifest } from './install.ts'

const MINUTE = 60_000
const UPLOAD_BYTES_PER_SECOND = 2000

/** The example's own model is so small that it makes any deadline within which a pod can start. This one has 153 kB. */
const MODEL = {
  nodes: [
    node('Gemm', ['x', 'hidden.weight', 'hidden.bias'], 'hidden'),
    node('Tanh', ['hidden'], 'active'),
    node('Gemm', ['active', 'output.weight', 'output.bias'], 'y'),
  ],
  initializers: {
    'hidden.weight': weight(784, 48),
    'hidden.bias': weight(48),
    'output.weight': weight(48, 10),
    'output.bias': weight(10),
  },
  inputs: [x('batch', 784)],
}

export interface SlowLinkResult {
  readonly fastNode: string
  readonly slowNode: string
  /** A campaign with exact updates, after its first round. */
  readonly exact: {
    readonly description: string
    readonly podNodes: string[]
    readonly wanted: number | undefined
  }
  readonly quantized: FederatedRoundStatus | undefined
  /** How often the limit delayed a packet. */
  readonly delays: number
}

export async function trainBehindSlowLink(cluster: Cluster, namespace: string): Promise<SlowLinkResult> {
  const [fastNode = '', slowNode = ''] = edgeNodes(cluster)
  const tc = (...args: string[]) => cluster.execOnNode(slowNode, ['tc', ...args])
  await deploy(cluster, namespace, { fastNode, slowNode })
  const shape = ['tbf', 'rate', `${UPLOAD_BYTES_PER_SECOND}bps`, 'burst', '1600', 'limit', '6000']
  await tc('qdisc', 'replace', 'dev', 'eth0', 'root', ...shape)
  try {
    const exact = await observeFirstRound(cluster, { namespace, name: 'exact' })
    const ref = { namespace, name: 'quantized' }
    const transfer = { upload: { codec: { type: 'Int4' } }, download: { type: 'Int4' } }
    await startRound(cluster, ref, { rounds: 1, transfer })
    const { status } = await waitForCompletion(cluster, ref, 5 * MINUTE)
    const [, delays] = /overlimits (\d+)/.exec(await tc('-statistics', 'qdisc', 'show', 'dev', 'eth0')) ?? []
    return { fastNode, slowNode, exact, quantized: status, delays: Number(delays) }
  } finally {
    await tc('qdisc', 'delete', 'dev', 'eth0', 'root')
  }
}

async function observeFirstRound(cluster: Cluster, ref: Ref): Promise<SlowLinkResult['exact']> {
  const inNamespace = `--namespace=${ref.namespace}`
  await startRound(cluster, ref, { rounds: 1000 })
  const { status } = await waitForRound(cluster, ref, {
    what: 'the first round',
    timeoutMs: 3 * MINUTE,
    when: ({ history = [] }) => history.length > 0,
  })
  const pods = await listObjects<{ spec: { nodeName: string } }>(cluster, 'pods', inNamespace)
  const description = await cluster.kubectl(['describe', 'federatedround', ref.name, inNamespace])
  await cluster.kubectl(['delete', 'federatedround', ref.name, inNamespace, '--wait=false'])
  return {
    description,
    podNodes: pods.map(({ spec }) => spec.nodeName),
    wanted: status?.history?.at(-1)?.wanted,
  }
}

async function deploy(
  cluster: Cluster,
  namespace: string,
  { fastNode, slowNode }: Pick<SlowLinkResult, 'fastNode' | 'slowNode'>,
): Promise<void> {
  const example = await readManifest(EXAMPLE, 'device-profile')
  const profile = (name: string, hostname: string, link: object) => ({
    ...example,
    metadata: { name, namespace },
    spec: { ...example.spec, nodeSelector: { matchLabels: { 'kubernetes.io/hostname': hostname } }, link },
  })
  const metadata = { name: EXAMPLE, namespace }
  const binaryData = { 'model.onnx': Buffer.from(modelBytes(MODEL)).toString('base64') }
  const source = { storageUri: `configmap://${EXAMPLE}/model.onnx` }
  const items = [
    namespaceManifest(namespace),
    { apiVersion: 'v1', kind: 'ConfigMap', metadata, binaryData },
    { apiVersion: API_VERSION, kind: 'EdgeModel', metadata, spec: { source } },
    profile('fast', fastNode, { technology: 'WiFi' }),
    profile('slow', slowNode, {
      technology: 'LTE',
      bandwidth: '1M',
      uploadBandwidth: UPLOAD_BYTES_PER_SECOND,
    }),
  ]
  const input = JSON.stringify({ apiVersion: 'v1', kind: 'List', items })
  await cluster.kubectl(['apply', '--server-side', '--filename=-'], { input })
}

async function startRound(cluster: Cluster, metadata: Ref, spec: object): Promise<void> {
  const round = withSpec(await readManifest(EXAMPLE, 'federated-round'), {
    participants: { profiles: ['fast', 'slow'], selection: { type: 'Random' } },
    completion: { minUpdates: 1, deadlineSeconds: 70 },
    training: { epochs: 1 },
    ...spec,
  })
  await cluster.kubectl(['apply', '--filename=-'], { input: JSON.stringify({ ...round, metadata }) })
}
