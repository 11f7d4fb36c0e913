/*
 * Drives objects through their states on a temporary cluster, and writes what the API server returns to
 * testdata/statuses.json. Usage: node e2e/gitops/record.ts
 */
import { writeFile } from 'node:fs/promises'
import { createProgress } from '#build/common/progress.ts'
import { API_VERSION } from '#crds/common/names.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { EXAMPLE, withSpec } from '#e2e/product/campaign-namespace.ts'
import { applyOwnModelFile, copyDataToNodes, type Manifest, readManifest } from '#e2e/product/example.ts'
import { clusterDown, clusterUp, productUp } from '#e2e/product/up.ts'
import { type Recorded, STATUSES_FILE } from './statuses.ts'

const nodes = [
  { name: 'cloud-1', role: 'cloud' },
  { name: 'edge-1', role: 'edge' },
] as const
const progress = createProgress()
const cluster = await clusterUp(progress, {
  name: 'gitops',
  topology: { nodes, nodeMonitorGraceSeconds: 60 },
})
const recorded: Record<string, Recorded> = {}

/** Keeps the whole status. The checks read nothing of the spec. */
function record(state: string, { apiVersion, kind, metadata, status }: Recorded): void {
  recorded[`${kind} ${state}`] = {
    apiVersion,
    kind,
    metadata: { name: metadata.name, generation: metadata.generation },
    status,
  }
  progress.note(`recorded ${kind} ${state}`)
}

/** Applies the manifest, and records the response and then the first status whose Ready condition has the reason. */
async function reach(manifest: Manifest, reason: string): Promise<void> {
  const call = async (...args: string[]): Promise<Recorded> =>
    JSON.parse(
      await cluster.kubectl([...args, '--output=json'], { input: JSON.stringify(manifest) }),
    ) as Recorded
  const applied = await call('apply', '--filename=-')
  const { observedGeneration, conditions } = applied.status
  const wasReady = conditions?.some(({ type, status }) => type === 'Ready' && status === 'True')
  if (observedGeneration === -1) record('new', applied)
  else if (wasReady && observedGeneration !== applied.metadata.generation) record('stale', applied)
  const object = await waitFor(
    { what: `${manifest.kind} ${reason}`, timeoutMs: 300_000, intervalMs: 1000 },
    async () => {
      const { metadata, status, ...rest } = await call('get', manifest.kind, manifest.metadata.name)
      const ready = status.conditions?.find(({ type }) => type === 'Ready')
      if (status.observedGeneration === metadata.generation && ready?.reason === reason)
        return { ...rest, metadata, status }
      throw new Error(JSON.stringify(ready))
    },
  )
  record(reason, object)
}

const change = (manifest: Manifest, spec: object, name = manifest.metadata.name): Manifest => ({
  ...manifest,
  metadata: { name },
  spec: { ...manifest.spec, ...spec },
})

try {
  await productUp(cluster, progress)
  await copyDataToNodes(cluster, EXAMPLE, 1)
  const profile = await readManifest(EXAMPLE, 'device-profile')
  const model = await applyOwnModelFile(cluster, EXAMPLE, 'default')
  const round = withSpec(await readManifest(EXAMPLE, 'federated-round'), {
    rounds: 2,
    completion: { minUpdates: 1 },
  })
  const budget = {
    apiVersion: API_VERSION,
    kind: 'PrivacyBudget',
    metadata: { name: 'other' },
    spec: { dataset: EXAMPLE, protects: 'Rows', epsilon: 5, delta: 0.000001 },
  }
  await reach(budget, 'DatasetUnknown')
  await reach(profile, 'NodesMatched')
  await reach(budget, 'WithinLimit')
  await cluster.kubectl(['delete', 'privacybudget', budget.metadata.name])
  await reach(change(profile, { nodeSelector: { matchLabels: { site: 'none' } } }), 'NoNodesMatched')
  await reach(profile, 'NodesMatched')

  await reach(change(round, { modelRef: { name: 'invalid' } }, 'doomed'), 'ModelNotFound')
  await cluster.kubectl(['create', 'configmap', 'invalid', '--from-literal=model.onnx=text'])
  await reach(
    change(model, { source: { storageUri: 'configmap://invalid/model.onnx' } }, 'invalid'),
    'ModelRefused',
  )
  await reach(change(round, { modelRef: { name: 'invalid' } }, 'doomed'), 'ModelRefused')
  await reach(model, 'AllAgentsUpdated')

  const rollout = { steps: [{ nodes: '100%', minReadySeconds: 0 }], paused: true }
  await reach(change(model, { rollout }), 'AllAgentsUpdated')
  const windows = [{ schedule: '0 0 29 2 *', durationSeconds: 60 }]
  await reach(change(round, { participants: { profiles: [EXAMPLE], windows } }, 'later'), 'OutsideWindow')
  await reach(round, 'RoundRunning')
  await reach(change(round, { suspend: true }), 'Suspended')
  await reach(change(round, { suspend: false }), 'RoundsDone')

  await reach(change(model, { rollout }), 'Paused')
  const gated = { ...rollout, paused: false, gates: [{ metric: 'errorRate', atMost: 0.1 }] }
  await reach(change(model, { rollout: gated }), 'Measuring')
  await reach(
    change(model, { rollout: { ...gated, progressDeadlineSeconds: 1 } }),
    'ProgressDeadlineExceeded',
  )
  await reach(change(model, { rollout: { ...gated, abort: { version: 2 } } }), 'RolledBack')
} finally {
  await writeFile(STATUSES_FILE, `${JSON.stringify(recorded, undefined, 2)}\n`)
  await clusterDown(progress, 'gitops')
}
