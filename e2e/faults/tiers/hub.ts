/* Inspects the hub from outside: its traffic metrics and the files on its volume. */
import { join } from 'node:path'
import { fetchOnNode } from '#e2e/cluster/fetch-on-node.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { cloudNode, hubVolume, listObjects, NAMESPACE } from '#e2e/product/install.ts'
import { ResultRecord, StartRecord, VersionRecord } from '#federation/coordinator/store/records.ts'

/** The chart's default. */
const HEALTH_PORT = 8080

/** Bytes transferred since the hub process started. */
export interface Traffic {
  /** Update bytes. */
  received: number
  /** Model, graph and parameter bytes. */
  sent: number
}

/** The artifacts of a campaign that nodes download. */
export interface Artifacts {
  /** Total size, counting each artifact once. */
  bytes: number
  count: number
  /** The merged parameters of the last round. */
  parameters: Float32Array
}

export async function readTraffic(cluster: Cluster): Promise<Traffic> {
  const [pod] = await listObjects<{ status: { podIP: string } }>(
    cluster,
    'pods',
    `--namespace=${NAMESPACE}`,
    '--selector=app.kubernetes.io/component=hub',
  )
  if (!pod) throw new Error(`no hub pod in namespace ${NAMESPACE}`)
  const url = `http://${pod.status.podIP}:${HEALTH_PORT}/metrics`
  const { body: text } = await fetchOnNode(cluster, cloudNode(cluster), url)
  return {
    received: parseCounter(text, 'tributary_hub_received_bytes_total'),
    sent: parseCounter(text, 'tributary_hub_sent_bytes_total'),
  }
}

function parseCounter(metrics: string, name: string): number {
  const line = metrics.split('\n').find((each) => each.startsWith(`${name} `))
  if (line === undefined) throw new Error(`hub metric ${name} not found`)
  return Number(line.slice(name.length))
}

/** `campaign` and `model` are UIDs. The campaign must have published version 2 of the model. */
export async function readArtifacts(
  cluster: Cluster,
  { campaign, model, rounds }: { campaign: string; model: string; rounds: number },
): Promise<Artifacts> {
  const volume = await hubVolume(cluster)
  const bytes = async (...path: string[]): Promise<Buffer> =>
    Buffer.from(await cluster.execOnNode(cloudNode(cluster), ['base64', join(volume, ...path)]), 'base64')
  const read = async (...path: string[]): Promise<unknown> =>
    JSON.parse((await bytes(...path)).toString()) as unknown
  const start = StartRecord.parse(await read('campaigns', campaign, 'start.json'))
  const version = VersionRecord.parse(await read('models', model, 'versions', '2.json'))
  const merged: { digest: string; size: number }[] = []
  for (let round = 1; round <= rounds; round++) {
    const record = await read('campaigns', campaign, 'rounds', String(round), 'result.json')
    merged.push(ResultRecord.parse(record).parameters)
  }
  const { manifest, trainingStep, evaluation } = start.graphs
  const graphs = [manifest, trainingStep, evaluation].filter((blob) => blob !== undefined)
  const all = [...graphs, start.parameters, ...merged, version, version.manifest]
  const last = merged.at(-1)?.digest.replace(/^sha256:/, '') ?? ''
  return {
    bytes: all.reduce((sum, { size }) => sum + size, 0),
    count: all.length,
    parameters: new Float32Array(Uint8Array.from(await bytes('blobs', 'sha256', last)).buffer),
  }
}
