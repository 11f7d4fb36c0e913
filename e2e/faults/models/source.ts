/* Hosts small test models in ConfigMaps, and large ones on an HTTPS server that the hub trusts via `authorities`. */
import { spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { CertificateAuthority } from '#e2e/cluster/certificates.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { type Progress, step } from '#build/common/progress.ts'
import { imageReference } from '#build/images/build.ts'
import { CHART, cloudNode, installRelease, NAMESPACE, namespaceManifest } from '#e2e/product/install.ts'
import { imagesUp } from '#e2e/product/up.ts'

/** An EdgeModel's `spec.source`. */
export interface Source {
  readonly storageUri: string
  readonly digest: string
}

const SERVER = 'model-server'
const PORT = 9443
/** The same path on the cloud node and in the server's pod. */
const SERVER_DIR = '/srv/model-server'
/** Safely below the ConfigMap size limit. */
const MAX_CONFIGMAP_BYTES = 1_000_000

/** Installs the model server, then installs Tributary so that it trusts the server's CA. */
export async function installWithServer(cluster: Cluster, progress: Progress): Promise<void> {
  await imagesUp(cluster, progress)
  await step(progress, 'https server for models', async () => startServer(cluster))
  await step(progress, 'helm upgrade --install tributary', async () =>
    installRelease(cluster, {
      chart: CHART,
      values: { authorities: { configMap: SERVER } },
    }),
  )
}

async function startServer(cluster: Cluster): Promise<void> {
  const authority = await CertificateAuthority.create(`authority of ${SERVER}`)
  const address = cluster.nodeAddress(cloudNode(cluster))
  const { key, certificate } = await authority.server(SERVER, { dns: [], addresses: [address] })
  await putOnNode(cluster, { 'key.pem': key, 'certificate.pem': certificate })
  await cluster.copyToNode(
    cloudNode(cluster),
    join(import.meta.dirname, 'server/main.ts'),
    `${SERVER_DIR}/main.mts`,
  )
  const metadata = { name: SERVER, namespace: NAMESPACE }
  const trusted = { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { 'ca.crt': authority.certificate } }
  for (const object of [namespaceManifest(NAMESPACE), trusted, serverPod(cluster)])
    await apply(cluster, object)
  await cluster.kubectl(
    ['wait', `pod/${SERVER}`, '--for=condition=Ready', `--namespace=${NAMESPACE}`, '--timeout=60s'],
    { timeoutMs: 70_000 },
  )
}

function serverPod(cluster: Cluster): object {
  const container = {
    name: 'server',
    image: imageReference('operator'),
    command: ['/usr/local/bin/node', `${SERVER_DIR}/main.mts`, SERVER_DIR, String(PORT)],
    readinessProbe: { tcpSocket: { port: PORT }, periodSeconds: 1 },
    volumeMounts: [{ name: 'files', mountPath: SERVER_DIR, readOnly: true }],
  }
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: SERVER, namespace: NAMESPACE },
    spec: {
      nodeSelector: { 'kubernetes.io/hostname': cloudNode(cluster) },
      hostNetwork: true,
      containers: [container],
      volumes: [{ name: 'files', hostPath: { path: SERVER_DIR } }],
    },
  }
}

/** Generates and hosts the model `name` from files.ts for the duration of `use`. */
export async function withModelFile<T>(
  cluster: Cluster,
  { namespace, name }: { namespace: string; name: string },
  use: (source: Source) => Promise<T>,
): Promise<T> {
  const folder = await mkdtemp(join(tmpdir(), 'tributary-model-'))
  try {
    // Use a child process, because generating some models takes gigabytes of memory.
    spawnSync(process.execPath, [join(import.meta.dirname, 'files.ts'), folder, name], { stdio: 'inherit' })
    const path = join(folder, `${name}.onnx`)
    const bytes = await readFile(path)
    const digest = `sha256:${createHash('sha256').update(bytes).digest('hex')}`
    if (bytes.byteLength <= MAX_CONFIGMAP_BYTES) {
      const binaryData = { 'model.onnx': bytes.toString('base64') }
      await apply(cluster, { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, namespace }, binaryData })
      return await use({ storageUri: `configmap://${name}/model.onnx`, digest })
    }
    const cloud = cloudNode(cluster)
    await cluster.copyToNode(cloud, path, `${SERVER_DIR}/${name}.onnx`)
    const storageUri = `https://${cluster.nodeAddress(cloud)}:${String(PORT)}/${name}.onnx`
    const result = await use({ storageUri, digest })
    await cluster.execOnNode(cloud, ['rm', `${SERVER_DIR}/${name}.onnx`])
    return result
  } finally {
    await rm(folder, { recursive: true })
  }
}

/** Uses server-side apply: client-side apply would copy the model into a size-limited annotation. */
async function apply(cluster: Cluster, object: object): Promise<void> {
  await cluster.kubectl(['apply', '--server-side', '--filename=-'], { input: JSON.stringify(object) })
}

async function putOnNode(cluster: Cluster, files: Readonly<Record<string, string>>): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'tributary-files-'))
  try {
    for (const [name, content] of Object.entries(files)) {
      await writeFile(join(folder, name), content)
      await cluster.copyToNode(cloudNode(cluster), join(folder, name), `${SERVER_DIR}/${name}`)
    }
  } finally {
    await rm(folder, { recursive: true })
  }
}
