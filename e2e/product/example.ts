// Deploys an example as its README describes: first the nodes' data, then the model ConfigMap and manifests.
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { parse } from 'yaml'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { checkoutFolder } from '#build/common/paths.ts'
import { computeDigest } from '#util/digest.ts'
import { openExample, readSamples } from '../../examples/campaign.ts'
import { prepare as prepareDigits } from '../../examples/digits/samples.ts'
import { prepare as prepareTraffic } from '../../examples/traffic/samples.ts'
import { edgeNodes } from './install.ts'
import { readOwnModel } from './own-model.ts'

export type ExampleName = 'digits' | 'traffic'

const PREPARE = { digits: prepareDigits, traffic: prepareTraffic }

export interface LabelledSample {
  features: number[]
  label: number
}

export function exampleFolder(name: ExampleName): string {
  return path.join(checkoutFolder, 'examples', name)
}

/** Copies each node's data file to that node. Returns the shared test set, which is not copied to any node. */
export async function copyDataToNodes(
  cluster: Cluster,
  name: ExampleName,
  seed: number,
): Promise<LabelledSample[]> {
  const folder = await mkdtemp(path.join(tmpdir(), 'tributary-data-'))
  try {
    const prepared = PREPARE[name]({ nodes: edgeNodes(cluster), outDir: folder, seed })
    for (const [node, file] of prepared.nodes) {
      await cluster.copyToNode(node, file.path, `/srv/tributary/${name}/samples.csv`)
    }
    return await readTestSamples(name, prepared.test.path)
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}

async function readTestSamples(name: ExampleName, file: string): Promise<LabelledSample[]> {
  const { x, y, count } = await readSamples(await openExample(name), file)
  const width = x.length / count
  return Array.from(y, (label, row) => ({ features: [...x.subarray(row * width, (row + 1) * width)], label }))
}

/** Applies the ConfigMap of `readOwnModel`, and returns the EdgeModel for it. */
export async function applyOwnModelFile(
  cluster: Cluster,
  name: ExampleName,
  namespace: string,
): Promise<Manifest> {
  const file = await readOwnModel(exampleFolder(name))
  await applyModelFile(cluster, name, namespace, file)
  const model = await readManifest(name, 'edge-model')
  const source = { ...(model.spec['source'] as object), digest: computeDigest(file) }
  return { ...model, spec: { ...model.spec, source } }
}

/** Creates or updates the model's ConfigMap. */
export async function applyModelFile(
  cluster: Cluster,
  name: ExampleName,
  namespace: string,
  own?: Buffer,
): Promise<void> {
  const file = own ?? (await readFile(path.join(exampleFolder(name), 'model.onnx')))
  const configMap = {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: `${name}-model`, namespace },
    binaryData: { 'model.onnx': file.toString('base64') },
  }
  // Use server-side apply: a client-side apply would copy the file into a size-limited annotation.
  await cluster.kubectl(['apply', '--server-side', '--filename=-'], { input: JSON.stringify(configMap) })
}

export interface Manifest {
  apiVersion: string
  kind: string
  metadata: { name: string; namespace?: string }
  spec: Record<string, unknown>
}

export async function readManifest(name: ExampleName, file: string): Promise<Manifest> {
  return parse(
    await readFile(path.join(exampleFolder(name), 'manifests', `${file}.yaml`), 'utf8'),
  ) as Manifest
}

/** Applies the example's manifests, all three by default. `change` edits the FederatedRound first. */
export async function applyManifests(
  cluster: Cluster,
  name: ExampleName,
  namespace: string,
  { files = MANIFESTS, change = (round) => round }: ManifestChoice = {},
): Promise<void> {
  for (const file of files) {
    const manifest = await readManifest(name, file)
    const object = file === 'federated-round' ? change(manifest) : manifest
    await cluster.kubectl(['apply', `--namespace=${namespace}`, '--filename=-'], {
      input: JSON.stringify(object),
    })
  }
}

const MANIFESTS = ['device-profile', 'edge-model', 'federated-round'] as const

interface ManifestChoice {
  files?: readonly (typeof MANIFESTS)[number][]
  change?: (round: Manifest) => Manifest
}
