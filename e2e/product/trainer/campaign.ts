// Deploys campaigns of the Python trainer in e2e/images/trainer: in zones, with Int8, from a safetensors file.
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { edgeRoleLabel } from '#e2e/cluster/topology.ts'
import { ensureTrainerArchive, TEST_TRAINER, trainerReference } from '#e2e/images/trainer/image.ts'
import type { Ref } from '../campaign-status.ts'
import { edgeNodes, namespaceManifest } from '../install.ts'
import { createInitialModel } from './ledger.ts'

export const DATA_FILE = '/srv/tributary/digits/samples.csv'
const IMAGE = trainerReference(TEST_TRAINER.tag)
/** Allowed, but on no node. */
export const MISSING_IMAGE = trainerReference('missing')

/** Chart values. */
export const ALLOW_TRAINERS = {
  trainers: { allowed: [IMAGE, MISSING_IMAGE].map((image) => ({ image, namespaces: ['*'] })) },
}

const EDGE = { matchExpressions: [{ key: edgeRoleLabel, operator: 'Exists' }] }

export interface TrainerCampaign {
  /** Replaces fields of the FederatedRound's spec. */
  readonly spec: Record<string, unknown>
  /** See digits_trainer.py. */
  readonly config?: Record<string, string>
  /** Replaces fields of trainer.container. */
  readonly container?: Record<string, unknown>
  readonly dataFile?: string
}

export async function loadTrainerImage(cluster: Cluster): Promise<void> {
  await cluster.loadImage(await ensureTrainerArchive(), edgeNodes(cluster))
}

/** Creates the namespace, and a DeviceProfile, an EdgeModel and a FederatedRound that are all named `name`. */
export async function startTrainerCampaign(
  cluster: Cluster,
  { namespace, name }: Ref,
  { spec, config, container, dataFile = DATA_FILE }: TrainerCampaign,
): Promise<void> {
  const nodes = edgeNodes(cluster)
  const metadata = { namespace, name }
  const object = (kind: string, fields: object): object => {
    return { apiVersion: 'tributary.dev/v1alpha1', kind, metadata, spec: fields }
  }
  const model = Buffer.from(createInitialModel(nodes.length)).toString('base64')
  const trainer = {
    image: IMAGE,
    config: { nodes: nodes.join(','), ...config },
    metrics: [{ name: 'loss' }, { name: 'accuracy' }],
    resources: { requests: { cpu: '50m', memory: '64Mi' }, limits: { memory: '256Mi' } },
    ...container,
  }
  const items = [
    namespaceManifest(namespace),
    { apiVersion: 'v1', kind: 'ConfigMap', metadata, binaryData: { 'model.safetensors': model } },
    object('DeviceProfile', {
      nodeSelector: EDGE,
      datasets: [{ name, hostPath: dataFile, allowTrainers: true }],
    }),
    object('EdgeModel', {
      source: { storageUri: `configmap://${name}/model.safetensors` },
      serving: { nodeSelector: EDGE },
    }),
    object('FederatedRound', {
      modelRef: { name },
      dataset: name,
      participants: { profiles: [name] },
      hierarchy: { type: 'Zones' },
      transfer: { upload: { codec: { type: 'Int8' }, errorFeedback: true } },
      trainer: { type: 'Container', container: trainer },
      ...spec,
    }),
  ]
  await cluster.kubectl(['apply', '--server-side', '--filename=-'], {
    input: JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
  })
}

/** Reads the current version where docs/kinds/edgemodel.md tells a user's server to look for it. */
export async function readVersionOnNode(cluster: Cluster, node: string, ref: Ref): Promise<Buffer> {
  const file = `/var/lib/tributary/weights/${ref.namespace}/${ref.name}/current/model.safetensors`
  return Buffer.from(await cluster.execOnNode(node, ['base64', file]), 'base64')
}
