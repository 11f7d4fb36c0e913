/* Applies an EdgeModel and a FederatedRound that trains it, and reads the outcome from their conditions. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { describeStatus, getModel, type Ref, getRound } from '#e2e/product/campaign-status.ts'
import type { Source } from './source.ts'

export interface ApplyResult {
  readonly name: string
  readonly outcome: 'refused' | 'trained' | 'neither'
  /** The rejecting condition's message, or a status summary if the outcome is `neither`. */
  readonly message: string
}

const API_VERSION = 'tributary.dev/v1alpha1'
const MINUTE = 60_000
/** Each hub job may take ten minutes, and a model may need two jobs. */
const TIMEOUT_MS = 25 * MINUTE
/** FederatedRound failure reasons that are caused by the model. */
const MODEL_FAILURE_REASONS = ['ModelRefused', 'TrainingNotPossible']

/** Training data for the models in files.ts: three numeric features, or a token ID. */
const DATA = {
  numbers: ['a,b,c,label', ...rows((row) => [row % 5, row % 7, row % 3, row % 2])],
  words: ['word,label', ...rows((row) => [row, row % 2])],
}

function rows(cells: (row: number) => readonly number[]): string[] {
  return Array.from({ length: 40 }, (_, row) => cells(row).join(','))
}

/** Copies the training data to `node` and creates the DeviceProfile `trials` for it. */
export async function placeTrialData(cluster: Cluster, namespace: string, node: string): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'tributary-trials-'))
  const dataPath = (name: string): string => `/srv/tributary/trials/${name}.csv`
  try {
    for (const [name, lines] of Object.entries(DATA)) {
      await writeFile(join(folder, name), `${lines.join('\n')}\n`)
      await cluster.copyToNode(node, join(folder, name), dataPath(name))
    }
  } finally {
    await rm(folder, { recursive: true })
  }
  const datasets = Object.keys(DATA).map((name) => ({
    name,
    hostPath: dataPath(name),
    labelColumns: ['label'],
  }))
  await apply(
    cluster,
    'DeviceProfile',
    { namespace, name: 'trials' },
    { nodeSelector: selectNode(node), datasets },
  )
}

const selectNode = (node: string): object => ({ matchLabels: { 'kubernetes.io/hostname': node } })

/** Applies the model and its campaign, waits for the outcome, and deletes both. Calls `look` on every poll. */
export async function tryModel(
  cluster: Cluster,
  ref: Ref,
  { source, node, look }: { source: Source; node: string; look: () => Promise<void> },
): Promise<ApplyResult> {
  await apply(cluster, 'EdgeModel', ref, { source, serving: { nodeSelector: selectNode(node) } })
  await apply(cluster, 'FederatedRound', ref, campaignSpec(ref.name))
  const until = async <T>(what: string, attempt: () => Promise<T | undefined>): Promise<T> =>
    waitFor({ what: `${ref.name}: ${what}`, timeoutMs: TIMEOUT_MS, intervalMs: 1000 }, async () => {
      await look()
      return attempt()
    })
  const verdict = await until('rejected or trained', async () => readVerdict(cluster, ref))
  const objects = [`federatedround/${ref.name}`, `edgemodel/${ref.name}`, `--namespace=${ref.namespace}`]
  await cluster.kubectl(['delete', ...objects, '--wait=false'])
  await until('deleted', async () => {
    const left = [await getRound(cluster, ref), await getModel(cluster, ref)]
    return left.every((object) => object === undefined) || undefined
  })
  return { name: ref.name, ...verdict }
}

async function readVerdict(cluster: Cluster, ref: Ref): Promise<Omit<ApplyResult, 'name'> | undefined> {
  const model = await getModel(cluster, ref)
  const admitted = model?.status?.conditions?.find(({ type }) => type === 'Admitted')
  if (admitted?.reason === 'ModelRefused') return { outcome: 'refused', message: admitted.message }
  const status = (await getRound(cluster, ref))?.status
  if (status?.phase === 'Completed') return { outcome: 'trained', message: '' }
  if (status?.phase !== 'Failed') return undefined
  const failed = status.conditions?.find(({ type }) => type === 'Failed')
  if (failed && MODEL_FAILURE_REASONS.includes(failed.reason))
    return { outcome: 'refused', message: failed.message }
  return { outcome: 'neither', message: describeStatus(status) }
}

function campaignSpec(model: string): object {
  return {
    modelRef: { name: model },
    dataset: model.startsWith('text') ? 'words' : 'numbers',
    rounds: 1,
    participants: { profiles: ['trials'] },
    completion: { minUpdates: 1, deadlineSeconds: 600, maxAttempts: 1 },
    training: {
      loss: { type: 'SoftmaxCrossEntropy' },
      optimizer: { type: 'SGD', learningRate: 0.001 },
      batchSize: 8,
    },
    template: { resources: { requests: { cpu: '250m' }, limits: { memory: '2Gi' } } },
  }
}

async function apply(cluster: Cluster, kind: string, ref: Ref, spec: object): Promise<void> {
  const object = { apiVersion: API_VERSION, kind, metadata: ref, spec }
  await cluster.kubectl(['apply', '--filename=-'], { input: JSON.stringify(object) })
}
