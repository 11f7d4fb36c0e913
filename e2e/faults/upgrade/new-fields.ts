// The objects that the upgrade test creates with the working version, and then keeps through a rollback. Use each new
// manifest field and default here, and list it in EXPECTED_OBSTACLES.
import { mkdtempDisposable, readFile, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { checkoutFolder } from '#build/common/paths.ts'
import { minimalModel, minimalProfile, minimalRound } from '#crds/testing/manifests.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { edgeRoleLabel } from '#e2e/cluster/topology.ts'
import { waitForCompletion, waitForRollout } from '#e2e/product/campaign-status.ts'
import { edgeNodes } from '#e2e/product/install.ts'

export const TREES = { namespace: 'upgrade', name: 'trees' }

/** What `tributary rollback-check` must list for the previous release, such as `FederatedRound trees spec.rounds`. */
export const EXPECTED_OBSTACLES: readonly string[] = [
  'FederatedRound trees spec.evaluation.split: not set, and would become Tail',
  'FederatedRound version-3 spec.training.gradientClipping: not set, and would be off',
]

const TIMEOUT_MS = 15 * 60_000
const DATA_FILE = '/srv/tributary/trees/samples.csv'
const MODEL_FILE = join(checkoutFolder, 'libraries/training/testdata/regression.onnx')
const COLUMNS = Array.from({ length: 4 }, (_, index) => `x${index}`)
const nodeSelector = { matchExpressions: [{ key: edgeRoleLabel, operator: 'Exists' }] }

async function apply(cluster: Cluster, manifest: object): Promise<void> {
  await cluster.kubectl(['apply', '--filename=-'], {
    input: JSON.stringify({ ...manifest, metadata: TREES }),
  })
}

/** Also restores the fields that a rollback has dropped. */
export async function applyNewFields(cluster: Cluster): Promise<void> {
  const datasets = [{ name: 'trees', hostPath: DATA_FILE, labelColumns: ['y'], where: { quality: ['Good'] } }]
  await apply(cluster, minimalProfile({ nodeSelector, datasets }))
  const model = {
    source: { storageUri: 'configmap://trees/model.onnx' },
    inputs: [{ columns: COLUMNS.map((name) => ({ name })) }],
    outputs: [{ holds: 'Logits' }],
    serving: { nodeSelector },
  }
  await apply(cluster, minimalModel(model))
}

export async function growTrees(cluster: Cluster): Promise<void> {
  await copyData(cluster)
  const binaryData = { 'model.onnx': (await readFile(MODEL_FILE)).toString('base64') }
  await apply(cluster, { apiVersion: 'v1', kind: 'ConfigMap', binaryData })
  await applyNewFields(cluster)
  const campaign = minimalRound({
    modelRef: { name: TREES.name },
    dataset: 'trees',
    participants: { profiles: [TREES.name] },
    completion: { minUpdates: edgeNodes(cluster).length, deadlineSeconds: 900, offlineSeconds: 60 },
    trainer: { type: 'Trees', trees: { depth: 2, histograms: 'Plain' } },
    training: { loss: { type: 'SoftmaxCrossEntropy' } },
  })
  await apply(cluster, campaign)
  await waitForCompletion(cluster, TREES, TIMEOUT_MS)
  await waitForRollout(cluster, TREES, TIMEOUT_MS, 'v2')
}

async function copyData(cluster: Cluster): Promise<void> {
  const rows = Array.from({ length: 400 }, (_, row) => {
    const values = COLUMNS.map((_name, column) => (row * (column + 3)) % 17)
    return [...values, Math.max(...values) > 13 ? 1 : 0, row % 10 === 0 ? 'Bad' : 'Good'].join()
  })
  await using folder = await mkdtempDisposable(join(tmpdir(), 'tributary-trees-'))
  const file = join(folder.path, 'samples.csv')
  await writeFile(file, [[...COLUMNS, 'y', 'quality'].join(), ...rows, ''].join('\n'))
  for (const node of edgeNodes(cluster)) await cluster.copyToNode(node, file, DATA_FILE)
}
