// Brings ResNet-18 to the nodes from a real registry, a real S3 server and a redirecting HTTPS server, all with credentials.
import { readFile } from 'node:fs/promises'
import { basename, dirname } from 'node:path'
import { row, type Row } from '#build/report/rows.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { deleteNamespace } from '#e2e/product/campaign-namespace.ts'
import { getModel } from '#e2e/product/campaign-status.ts'
import { CHART, cloudNode, installRelease, NAMESPACE, namespaceManifest } from '#e2e/product/install.ts'
import { createModel } from '#e2e/product/push-scenario.ts'
import { startRegistry } from '#e2e/storage/registry.ts'
import { startS3Server } from '#e2e/storage/s3-server.ts'
import { writeTrustedCertificate } from '#e2e/storage/server-process.ts'
import { reply, serveFile, startFileServer } from '#federation/storage/http/testing/file-server.ts'
import { computeDigest } from '#util/digest.ts'
import { countServingNodes, type ResNet } from './resnet.ts'

const OWNER = 'imports-owner'
const STRANGER = 'imports-stranger'
const AUTHORITY = 'imports-servers'
const AUTHORIZATION = 'Bearer imports'

interface Route {
  readonly name: 'registry' | 's3' | 'https'
  readonly route: string
  readonly storageUri: string
  readonly secret: Readonly<Record<string, string>>
}

export async function downloadFromServers(cluster: Cluster, resnet: ResNet): Promise<Row[]> {
  // Nodes cannot reach the host's loopback interface, so listen on the host's address in the cluster's own network.
  const address = cluster.nodeAddress(cloudNode(cluster)).replace(/\d+$/, '1')
  const tls = await writeTrustedCertificate(dirname(resnet.file), address)
  const bytes = await readFile(resnet.file)
  const front = await startFileServer(tls, address)
  const storage = await startFileServer(tls, address)
  const [registry, s3] = await Promise.all([
    startRegistry({ auth: 'token', address }),
    startS3Server({ address }),
  ])
  try {
    const toStorage = reply(302, { location: `${storage.origin}/blob` })
    front.answer((request, response) =>
      (request.headers.authorization === AUTHORIZATION ? toStorage : reply(401))(request, response),
    )
    storage.answer(serveFile(bytes, { cutAfter: 10_000_000 }))
    await registry.oras(
      ['push', `${registry.host}/team/resnet:v1`, basename(resnet.file)],
      dirname(resnet.file),
    )
    await s3.put('models/resnet.onnx', bytes)
    const authorities = await Promise.all([tls, registry, s3].map(({ caFile }) => readFile(caFile, 'utf8')))
    await apply(cluster, {
      kind: 'ConfigMap',
      metadata: { name: AUTHORITY, namespace: NAMESPACE },
      data: { 'ca.crt': authorities.join('\n') },
    })
    await installRelease(cluster, { chart: CHART, values: { authorities: { configMap: AUTHORITY } } })
    const routes: Route[] = [
      {
        name: 'registry',
        route: 'from a registry',
        storageUri: `oci://${registry.host}/team/resnet:v1`,
        secret: { '.dockerconfigjson': registry.dockerConfig },
      },
      { name: 's3', route: 'from an S3 server', storageUri: 's3://models/resnet.onnx', secret: s3.variables },
      {
        name: 'https',
        route: 'from a redirecting HTTPS server',
        storageUri: `${front.origin}/resnet.onnx`,
        secret: { [`${address}_${front.port}`]: AUTHORIZATION },
      },
    ]
    // Without an endpoint, the stranger's request would go to AWS.
    await createSecret(cluster, STRANGER, 's3', { AWS_ENDPOINT_URL: s3.endpoint })
    return await importAll(cluster, resnet, routes, computeDigest(bytes))
  } finally {
    for (const server of [front, storage]) server.close()
    await Promise.all([registry.remove(), s3.remove()])
  }
}

async function importAll(cluster: Cluster, resnet: ResNet, routes: Route[], digest: string): Promise<Row[]> {
  const rows: Row[] = []
  let denied = 0
  for (const { name, route, storageUri, secret } of routes) {
    const ref = { namespace: OWNER, name }
    const source = { storageUri, digest }
    await createSecret(cluster, OWNER, name, secret)
    const startedMs = performance.now()
    await createModel(cluster, ref, { source })
    rows.push(await countServingNodes(cluster, ref, resnet, { route, startedMs }))
    await createModel(cluster, { namespace: STRANGER, name }, { source })
    denied += Number(await isDenied(cluster, name))
    for (const namespace of [STRANGER, OWNER])
      await cluster.kubectl(['delete', 'edgemodel', name, `--namespace=${namespace}`])
  }
  for (const namespace of [STRANGER, OWNER]) await deleteNamespace(cluster, namespace)
  const name = 'sources denied to another namespace that knows the URI and the digest'
  return [...rows, row({ name, value: denied, goal: routes.length, unit: 'sources' })]
}

async function isDenied(cluster: Cluster, name: string): Promise<boolean> {
  const { message } = await waitFor(
    { what: `an attempt to download ${name}`, timeoutMs: 120_000, intervalMs: 500 },
    async () => {
      const model = await getModel(cluster, { namespace: STRANGER, name })
      return model?.status?.conditions?.find(
        ({ type, status, reason }) =>
          type === 'Admitted' && (status === 'True' || reason === 'SourceUnreachable'),
      )
    },
  )
  return message.startsWith('AccessDenied')
}

async function createSecret(
  cluster: Cluster,
  namespace: string,
  kind: string,
  stringData: object,
): Promise<void> {
  await apply(cluster, namespaceManifest(namespace))
  await apply(cluster, {
    kind: 'Secret',
    metadata: { name: `tributary-source-${kind}`, namespace },
    stringData,
  })
}

async function apply(cluster: Cluster, object: object): Promise<void> {
  await cluster.kubectl(['apply', '--filename=-'], { input: JSON.stringify({ apiVersion: 'v1', ...object }) })
}
