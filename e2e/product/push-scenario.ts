// Uses `kubectl tributary push` and `versions` on a cluster, with the hub up and down.
import { mkdtempDisposable, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { run } from '#build/common/run.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { API_SERVICE_NAME } from '#federation/wire/subresources.ts'
import { getErrorMessage } from '#util/errors.ts'
import { deleteNamespace, EXAMPLE } from './campaign-namespace.ts'
import { type Ref, waitForRollout } from './campaign-status.ts'
import { exampleFolder } from './example.ts'
import { predictClasses } from './inference.ts'
import { edgeNodes, NAMESPACE, namespaceManifest } from './install.ts'
import { readOwnModel } from './own-model.ts'
import { CLI_PROGRAM } from '#cli/testing/entry.ts'

const MINUTE = 60_000
const HUB = ['statefulset/tributary-hub', `--namespace=${NAMESPACE}`]

/** Runs `tributary COMMAND NAME ARGS...` and returns its output. */
export function runOnModel(cluster: Cluster, ref: Ref, command: string, ...args: string[]): Promise<string> {
  const flags = [`--namespace=${ref.namespace}`, `--kubeconfig=${cluster.kubeconfig}`]
  return run(process.execPath, [CLI_PROGRAM, command, ref.name, ...args, ...flags], {
    timeoutMs: 15 * MINUTE,
  })
}

/** Creates the namespace and an EdgeModel for all edge nodes. */
export async function createModel(cluster: Cluster, ref: Ref, spec: object = {}): Promise<void> {
  const matchExpressions = [{ key: 'node-role.kubernetes.io/edge', operator: 'Exists' }]
  const serving = { nodeSelector: { matchExpressions } }
  const model = {
    apiVersion: 'tributary.dev/v1alpha1',
    kind: 'EdgeModel',
    metadata: ref,
    spec: { serving, ...spec },
  }
  for (const object of [namespaceManifest(ref.namespace), model])
    await cluster.kubectl(['apply', '--filename=-'], { input: JSON.stringify(object) })
}

/** @param state the status of the APIService's Available condition, or Absent */
export async function waitForApi(cluster: Cluster, state: 'True' | 'Absent'): Promise<void> {
  const output = '--output=jsonpath={.metadata.name} {.status.conditions[0].status}'
  await waitFor(
    { what: `the APIService to be ${state}`, timeoutMs: 3 * MINUTE, intervalMs: 500 },
    async () => {
      const found = await cluster.kubectl([
        'get',
        'apiservice',
        API_SERVICE_NAME,
        '--ignore-not-found',
        output,
      ])
      return found.trim() === (state === 'Absent' ? '' : `${API_SERVICE_NAME} ${state}`) || undefined
    },
  )
}

export async function pushToNodes(
  cluster: Cluster,
  ref: Ref,
  sample: number[],
): Promise<{ pushed: string; served: string[]; versions: string }> {
  await createModel(cluster, ref)
  await waitForApi(cluster, 'True')
  await using folder = await mkdtempDisposable(path.join(tmpdir(), 'tributary-push-'))
  const file = path.join(folder.path, 'model.onnx')
  await writeFile(file, await readOwnModel(exampleFolder(EXAMPLE)))
  const pushed = await runOnModel(cluster, ref, 'push', file)
  await waitForRollout(cluster, ref, 3 * MINUTE, 'v1')
  const predictions = await Promise.all(
    edgeNodes(cluster).map((node) => predictClasses(cluster, node, `${ref.namespace}.${ref.name}`, [sample])),
  )
  const served = predictions.map(({ modelVersion }) => modelVersion)
  return { pushed, served, versions: await runOnModel(cluster, ref, 'versions') }
}

/** Throws if the namespace is not deleted. Returns the error of `tributary versions` during the outage. */
export async function deleteNamespaceWithoutHub(cluster: Cluster, ref: Ref): Promise<string> {
  await cluster.kubectl(['scale', ...HUB, '--replicas=0'])
  try {
    await cluster.kubectl([
      'wait',
      'pod/tributary-hub-0',
      `--namespace=${NAMESPACE}`,
      '--for=delete',
      '--timeout=60s',
    ])
    const [message] = await Promise.all([
      runOnModel(cluster, ref, 'versions').catch(getErrorMessage),
      createAndDeleteNamespace(cluster, `${ref.namespace}-unrelated`),
    ])
    return message
  } finally {
    await cluster.kubectl(['scale', ...HUB, '--replicas=1'])
    await cluster.kubectl(['rollout', 'status', ...HUB, '--timeout=180s'], { timeoutMs: 200_000 })
  }
}

export async function createAndDeleteNamespace(cluster: Cluster, namespace: string): Promise<void> {
  await cluster.kubectl(['apply', '--filename=-'], { input: JSON.stringify(namespaceManifest(namespace)) })
  await deleteNamespace(cluster, namespace)
}
