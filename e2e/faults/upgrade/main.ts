/*
 * `make faults T=e2e/faults/upgrade`: installs the previous release, upgrades, creates objects, rolls back as
 * `tributary rollback-check` advises, and upgrades again. Every stage trains a version, and every agent gets requests.
 * The rollout of another model stays open throughout, and is then promoted and undone.
 */
import { execFile } from 'node:child_process'
import { type Progress, step } from '#build/common/progress.ts'
import { row } from '#build/report/rows.ts'
import { runTool } from '#build/tools/tools.ts'
import type { Obstacle } from '#cli/rollback-check/obstacles.ts'
import { CLI_PROGRAM } from '#cli/testing/entry.ts'
import { findCondition, type HasConditions } from '#crds/common/find-condition.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { defaultTopology } from '#e2e/cluster/topology.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { deployModel, EXAMPLE, withSpec } from '#e2e/product/campaign-namespace.ts'
import { getModel, type Ref, waitForCompletion } from '#e2e/product/campaign-status.ts'
import { readManifest } from '#e2e/product/example.ts'
import { CHART, edgeNodes, installRelease, listObjects, NAMESPACE } from '#e2e/product/install.ts'
import { waitForServed, withRequestLoad } from '#e2e/product/request-load.ts'
import { imagesUp } from '#e2e/product/up.ts'
import { runOnCluster } from '../on-cluster.ts'
import { applyNewFields, EXPECTED_OBSTACLES, growTrees, TREES } from './new-fields.ts'
import { findRolloutChanges, openRollout, STAGED, steerRollout } from './open-rollout.ts'
import { loadRelease } from './released.ts'

const MINUTE = 60_000
const DIGITS = { namespace: TREES.namespace, name: EXAMPLE }
// A finished campaign may stay if it only leaves settings open.
const MUST_DELETE_CAMPAIGN = EXPECTED_OBSTACLES.some(
  (each) => each.startsWith('FederatedRound ') && !each.includes('not set, and would'),
)
const topology = {
  ...defaultTopology,
  nodes: defaultTopology.nodes.slice(0, 3),
  nodeMonitorGraceSeconds: 120,
}

await runOnCluster({ name: 'upgrade', topology }, runSuite, async (cluster, progress) => {
  const chart = await loadRelease(cluster, progress)
  await imagesUp(cluster, progress)
  await step(progress, 'helm install: the previous release', () => installRelease(cluster, { chart }))
})

async function runSuite(cluster: Cluster, progress: Progress) {
  const published = new Set<string>()
  const opened = await step(progress, 'open a rollout', () => openRollout(cluster))
  const rolloutChanges: string[] = []
  const train = async (version: number): Promise<void> => {
    await step(progress, `train version ${version}`, () => trainDigits(cluster, version))
    for (const each of await listVersions(cluster)) published.add(each)
    rolloutChanges.push(...(await findRolloutChanges(cluster, opened)))
  }
  await deployModel(cluster, DIGITS.namespace)
  await train(2)
  const { result: misjudged, requests } = await withRequestLoad(cluster, [DIGITS, STAGED], async () => {
    await step(progress, 'helm upgrade', () => installRelease(cluster, { chart: CHART }))
    await step(progress, 'grow trees', () => growTrees(cluster))
    await train(3)
    const wrong = await checkRollback(cluster)
    if (MUST_DELETE_CAMPAIGN)
      await cluster.kubectl(['delete', 'federatedround', TREES.name, `--namespace=${TREES.namespace}`])
    await step(progress, 'helm rollback', () => rollBack(cluster))
    await train(4)
    await step(progress, 'the other objects are Ready after the rollback', () =>
      waitUntilReady(cluster, `--namespace=${DIGITS.namespace}`),
    )
    await step(progress, 'helm upgrade again', () => installRelease(cluster, { chart: CHART }))
    await applyNewFields(cluster)
    await train(5)
    await step(progress, 'promote the open rollout', () => steerRollout(cluster, 'promote', 2))
    return wrong
  })
  await step(progress, 'undo that rollout', () => steerRollout(cluster, 'undo', 1))
  const objects = await waitUntilReady(cluster, '--all-namespaces')
  const kept = new Set(await listVersions(cluster))
  const none = { goal: 0, direction: 'atMost' } as const
  const note = `${requests.answered} answered; ${requests.failed} failed while an agent was being replaced`
  return {
    rows: [
      row({
        ...none,
        name: 'versions lost',
        value: published.difference(kept).size,
        unit: `of ${published.size}`,
      }),
      row({
        name: 'objects that are Ready at the end',
        value: objects,
        goal: MUST_DELETE_CAMPAIGN ? 11 : 12,
        unit: 'objects',
      }),
      row({
        ...none,
        name: 'stages that changed the step, the canary or the served versions of an open rollout',
        value: rolloutChanges.length,
        unit: 'stages',
        note: rolloutChanges.join(', '),
      }),
      row({
        ...none,
        name: 'fields that rollback-check missed or listed wrongly',
        value: misjudged.length,
        unit: 'fields',
        note: misjudged.join(', '),
      }),
      row({
        ...none,
        name: 'responses from an older version, or with a changed prediction',
        value: requests.older + requests.different,
        unit: 'responses',
        note,
      }),
    ],
  }
}

async function trainDigits(cluster: Cluster, version: number): Promise<void> {
  const completion = { minUpdates: edgeNodes(cluster).length, deadlineSeconds: 900 }
  const spec = { rounds: 1, completion, training: { epochs: 1 } }
  const metadata = { ...DIGITS, name: `version-${version}` }
  const campaign = { ...withSpec(await readManifest(EXAMPLE, 'federated-round'), spec), metadata }
  await cluster.kubectl(['apply', '--filename=-'], { input: JSON.stringify(campaign) })
  await waitForCompletion(cluster, metadata, 15 * MINUTE)
  await waitForServed(cluster, DIGITS, version)
  await waitFor({ what: `version ${version} in the status`, timeoutMs: 5 * MINUTE }, async () =>
    (await getModel(cluster, DIGITS))?.status?.latestVersion === `v${version}` ? true : undefined,
  )
}

async function listVersions(cluster: Cluster): Promise<string[]> {
  const list = async (ref: Ref): Promise<string[]> => {
    const { versions = [] } = (await getModel(cluster, ref))?.status ?? {}
    return versions.map(({ version, digest }) => `${ref.namespace}/${ref.name} ${version} ${digest}`)
  }
  return [...(await list(DIGITS)), ...(await list(TREES)), ...(await list(STAGED))]
}

/** Returns the fields that the command missed or listed wrongly. */
async function checkRollback({ kubeconfig }: Cluster): Promise<string[]> {
  const args = [CLI_PROGRAM, 'rollback-check', '--output=json', `--kubeconfig=${kubeconfig}`]
  const status = EXPECTED_OBSTACLES.length > 0 ? 3 : 0
  const stdout = await new Promise<string>((resolve, reject) => {
    execFile(process.execPath, args, { timeout: 5 * MINUTE }, (error, output) => {
      if ((error ? error.code : 0) === status) resolve(output)
      else reject(new Error(`rollback-check did not exit with status ${status}: ${output}`, { cause: error }))
    })
  })
  const { obstacles } = JSON.parse(stdout) as { obstacles: Obstacle[] }
  const listed = obstacles.map(({ kind, name, field }) => `${kind} ${name} ${field}`)
  return [...new Set(listed).symmetricDifference(new Set(EXPECTED_OBSTACLES))]
}

async function rollBack({ kubeconfig }: Cluster): Promise<void> {
  const flags = [`--namespace=${NAMESPACE}`, `--kubeconfig=${kubeconfig}`, '--wait', '--timeout=10m']
  await runTool('helm', ['rollback', 'tributary', ...flags], { timeoutMs: 11 * MINUTE })
}

/** Returns the number of objects. */
function waitUntilReady(cluster: Cluster, scope: string): Promise<number> {
  type Listed = HasConditions & { kind: string; metadata: { name: string; generation: number } }
  return waitFor({ what: 'every object to be Ready', timeoutMs: 10 * MINUTE, intervalMs: 2000 }, async () => {
    const objects = await listObjects<Listed>(cluster, 'edgemodels,federatedrounds,deviceprofiles', scope)
    for (const object of objects) {
      const ready = findCondition(object, 'Ready')
      if (ready?.status !== 'True' || ready.observedGeneration !== object.metadata.generation)
        throw new Error(`${object.kind} ${object.metadata.name}: ${JSON.stringify(ready)}`)
    }
    return objects.length
  })
}
