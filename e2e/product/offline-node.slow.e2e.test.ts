// Runs campaigns that `init` wrote on four nodes, and cuts one node off. A round's deadline is an hour, so only
// completion.offlineSeconds can end the round in time. A separate cluster keeps the cuts from affecting other tests.
import { mkdtempDisposable, readFile, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { parse, stringify } from 'yaml'
import { silentProgress } from '#build/common/progress.ts'
import { generateRows, noise, toCsv } from '#cli/testing/job-folder.ts'
import { findCondition } from '#crds/common/find-condition.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { defaultTopology } from '#e2e/cluster/topology.ts'
import { runCommand } from '#e2e/tutorial/guide.ts'
import { deleteNamespace } from './campaign-namespace.ts'
import { type Ref, waitForRound } from './campaign-status.ts'
import type { Manifest } from './example.ts'
import { edgeNodes, namespaceManifest } from './install.ts'
import { clusterDown, clusterUp, CPU_REQUESTS, productUp } from './up.ts'

const MINUTE = 60_000
const HOUR_SECONDS = 3600
const CLUSTER = { name: 'offline-node', topology: defaultTopology }
const NAME = 'wear'
const LOST_NODE = 'edge-b2'
/** Keeps the zone's edge controller off LOST_NODE, because a different timeout applies to a lost edge controller. */
const ZONES = {
  type: 'Zones',
  zones: {
    controller: {
      nodeSelector: {
        matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'NotIn', values: [LOST_NODE] }],
      },
    },
  },
}

let cluster: Cluster

beforeAll(async () => {
  await clusterDown(silentProgress, CLUSTER.name)
  cluster = await clusterUp(silentProgress, CLUSTER)
  await productUp(cluster, silentProgress, CPU_REQUESTS)
}, 60 * MINUTE)

afterAll(() => clusterDown(silentProgress, CLUSTER.name), 10 * MINUTE)

it.for([
  { what: 'a network', namespace: 'network', flags: '', spec: {} },
  { what: 'masked trees', namespace: 'trees', flags: '--model trees', spec: {} },
  { what: 'a network in zones', namespace: 'zones', flags: '', spec: { hierarchy: ZONES } },
])('trains $what without a lost node, and names the node meanwhile', async (each, { annotate }) => {
  const ref = await startCampaign(each.namespace, each.flags, each.spec)
  const cutMs = await cutNode(ref)
  const { round, message } = await waitUntilNamed(ref)
  expect(message).toContain('completion.offlineSeconds')
  await waitForNextRound(ref, round)
  await annotate(describeDelay(cutMs))
  await waitForRoundOfThree(ref)
})

it('frees a waiting campaign when the field is set, as why advises', async ({ annotate }) => {
  // The test needs a round that waits for the lost node, but the cut may happen during an evaluation. Keep evaluations
  // short, so that the next round selects the node before Kubernetes marks it NotReady.
  const spec = { completion: { offlineSeconds: 604800 }, evaluation: { deadlineSeconds: 3 } }
  const ref = await startCampaign('patched', '', spec)
  const cutMs = await cutNode(ref)
  const { round, message } = await waitUntilNamed(ref)
  expect(message).toContain('nodes training')
  const why = await runCommand(`tributary why ${NAME} -n ${ref.namespace}`, tmpdir(), cluster.kubeconfig)
  const text = why.replaceAll(/\s+/g, ' ')
  expect(text).toMatch(new RegExp(`The round waits up to .+ more for disconnected node ${LOST_NODE}`))
  expect(text).toContain('set spec.completion.offlineSeconds, for example to 60')
  const patch = JSON.stringify({ spec: { completion: { offlineSeconds: 60 } } })
  await cluster.kubectl([
    'patch',
    'fr',
    NAME,
    `--namespace=${ref.namespace}`,
    '--type=merge',
    `--patch=${patch}`,
  ])
  await waitForNextRound(ref, round)
  await annotate(describeDelay(cutMs))
  await waitForRoundOfThree(ref)
})

const describeDelay = (cutMs: number): string =>
  `the next round started ${Math.round((performance.now() - cutMs) / 1000)} s after the cut`

function generateRow(index: number) {
  const load = noise(index)
  const vibration = noise(index, 1)
  return { load, vibration, state: load + vibration > 0 ? 'worn' : 'ok' }
}

/** @param changes replace fields of the FederatedRound that `init` writes */
async function startCampaign(namespace: string, flags: string, changes: object): Promise<Ref> {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'tributary-offline-'))
  for (const [index, node] of edgeNodes(cluster).entries()) {
    const file = join(folder.path, `${node}.csv`)
    await writeFile(file, toCsv(generateRows(generateRow, 1000 * index)))
    await cluster.copyToNode(node, file, `/srv/tributary/${NAME}/samples.csv`)
  }
  await runCommand(`tributary init ${NAME} --data *.csv --label state ${flags}`, folder.path)
  const path = join(folder.path, NAME, 'manifests', 'federated-round.yaml')
  const manifest = parse(await readFile(path, 'utf8')) as Manifest
  const spec: Manifest['spec'] = { ...manifest.spec, rounds: 1000, until: undefined, ...changes }
  for (const field of ['completion', 'evaluation'])
    spec[field] = { deadlineSeconds: HOUR_SECONDS, ...(spec[field] as object) }
  await writeFile(path, stringify({ ...manifest, spec }))
  await cluster.kubectl(['apply', '--filename=-'], { input: JSON.stringify(namespaceManifest(namespace)) })
  onTestFinished(async () => {
    await cluster.reconnectNode(LOST_NODE)
    await deleteNamespace(cluster, namespace)
  }, 5 * MINUTE)
  await cluster.kubectl(['apply', `--namespace=${namespace}`, '--kustomize', join(folder.path, NAME)])
  return { namespace, name: NAME }
}

/** Returns the time of the cut. */
async function cutNode(ref: Ref): Promise<number> {
  await waitForRound(cluster, ref, {
    what: 'a round of all four nodes',
    timeoutMs: 5 * MINUTE,
    when: ({ history }) => history?.[0]?.updates === 4,
  })
  await cluster.disconnectNode(LOST_NODE)
  return performance.now()
}

async function waitUntilNamed(ref: Ref): Promise<{ round: number; message: string | undefined }> {
  const campaign = await waitForRound(cluster, ref, {
    what: `a wait for ${LOST_NODE}`,
    timeoutMs: 5 * MINUTE,
    when: (status) =>
      findCondition({ status }, 'Ready')?.message.includes(`disconnected node ${LOST_NODE}`) ?? false,
  })
  return { round: campaign.status?.round ?? 0, message: findCondition(campaign, 'Ready')?.message }
}

async function waitForNextRound(ref: Ref, waiting: number): Promise<void> {
  await waitForRound(cluster, ref, {
    what: `the start of round ${waiting + 1}`,
    timeoutMs: 5 * MINUTE,
    when: ({ round = 0 }) => round > waiting,
  })
}

async function waitForRoundOfThree(ref: Ref): Promise<void> {
  await waitForRound(cluster, ref, {
    what: 'a round of the other three nodes',
    timeoutMs: 5 * MINUTE,
    when: ({ history }) => history?.[0]?.updates === 3,
  })
}
