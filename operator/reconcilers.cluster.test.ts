import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { COMPONENTS, LABELS, PROBE_LABEL } from '#crds/common/names.ts'
import { installCrds, createKubectl } from '#crds/testing/cluster.ts'
import type { Kubectl } from '#crds/testing/cluster.ts'
import { minimalModel, minimalProfile, minimalRound } from '#crds/testing/manifests.ts'
import { startApiServer } from '#e2e/cluster/api-server.ts'
import type { ApiServer } from '#e2e/cluster/api-server.ts'
import { createKubeClient } from './kube/client.ts'
import { isNamespaceTerminating } from './kube/errors.ts'
import { loadKubeConfig } from './kube/kube-config.ts'
import { events, namespaces, pods } from './kube/resources.ts'
import { createHarness, until } from './kube/testing/harness.ts'
import { deviceProfiles, edgeModels, federatedRounds } from './runtime/custom-resources.ts'
import { BUDGET_SCENARIOS } from './testing/budget-scenarios.ts'
import {
  getRound,
  waitForDeletion,
  waitForEvent,
  waitForPhase,
  ref,
  makeNodes,
  listPods,
  waitForRound,
  SCENARIOS,
  setReady,
  waitForThreePods,
  isNotDeleted,
  startOperator,
  withCampaign,
} from './testing/reconciler-scenarios.ts'
import type { TestCluster } from './testing/reconciler-scenarios.ts'
import { finishRounds, RECORD_SCENARIOS, waitForRecord, withRecording } from './testing/record-scenarios.ts'
import { RESTORE_SCENARIOS } from './testing/restore-scenarios.ts'

interface Policy {
  name: string
  quote: string
  /** How many of the three pods are admitted. */
  admitted: number
  impose: (kubectl: Kubectl, namespace: string) => Promise<unknown>
  lift: (namespace: string) => string[]
}

const ENFORCE = 'pod-security.kubernetes.io/enforce'

const POLICIES: Policy[] = [
  {
    name: 'Pod Security',
    quote: 'hostPath',
    admitted: 0,
    impose: (kubectl, namespace) => kubectl(['label', 'namespace', namespace, `${ENFORCE}=baseline`]),
    lift: (namespace) => ['label', 'namespace', namespace, `${ENFORCE}-`],
  },
  {
    name: 'a ResourceQuota',
    quote: 'exceeded quota: small',
    admitted: 1,
    impose: async (kubectl) => {
      await kubectl(['create', 'quota', 'small', '--hard=pods=1'])
      // Admission reads the quota's status. No controller manager runs here, so the test writes that status.
      const patch = JSON.stringify({ status: { hard: { pods: '1' }, used: { pods: '0' } } })
      await kubectl(['patch', 'quota', 'small', '--subresource=status', '--type=merge', `--patch=${patch}`])
    },
    lift: () => ['delete', 'quota', 'small'],
  },
  {
    name: 'a LimitRange',
    quote: 'maximum memory usage per Container is 64Mi',
    admitted: 0,
    impose: (kubectl) =>
      kubectl(['create', '--filename=-'], {
        apiVersion: 'v1',
        kind: 'LimitRange',
        metadata: { name: 'small' },
        spec: { limits: [{ type: 'Container', max: { memory: '64Mi' } }] },
      }),
    lift: () => ['patch', 'limitrange', 'small', '--type=merge', '--patch={"spec":{"limits":[]}}'],
  },
]

describe('reconcilers against a real API server', () => {
  let server: ApiServer
  let kubectl: Kubectl
  let world: TestCluster

  beforeAll(async () => {
    server = await startApiServer()
    kubectl = createKubectl(server)
    await installCrds(kubectl)
    world = createWorld(server, kubectl)
    await makeNodes(world)
  }, 300_000)

  afterAll(async () => {
    world.client.close()
    await server.stop()
  })

  it.each([...RECORD_SCENARIOS, ...SCENARIOS, ...RESTORE_SCENARIOS])('$name', ({ run }) => run(world))

  it('shows an offline node in the last column of kubectl get, until it returns', () =>
    withCampaign(world, {}, async (running) => {
      const listCells = async (): Promise<string> => {
        const table = await kubectl(['get', 'fr,devprof', '--no-headers', `--namespace=${running.namespace}`])
        return (table.match(/edge-2 is offline$/gm) ?? []).join()
      }
      await waitForThreePods(running)
      await setReady(world, 'edge-2', 'Unknown')
      try {
        await until(
          'both kinds name the node',
          async () => (await listCells()) === 'edge-2 is offline,edge-2 is offline',
        )
      } finally {
        await setReady(world, 'edge-2', 'True')
      }
      await until('the column is empty again', async () => (await listCells()) === '')
      expect((await getRound(running))?.status).not.toHaveProperty('attention')
    }))

  it.each(BUDGET_SCENARIOS)('$name', ({ run }) => run(world, kubectl))

  it('has pods for a container trainer only while the chart allows it', async () => {
    const container = {
      image: 'registry.example/trainer:1',
      command: ['run', '$(HOME)'],
      supplementalGroups: [44],
    }
    const spec = {
      training: undefined,
      trainer: { type: 'Container', container },
      completion: { minUpdates: 2 },
    }
    const datasets = [{ name: 'digits', hostPath: '/srv/digits/samples.bin', allowTrainers: true }]
    const profile = minimalProfile({ nodeSelector: { matchLabels: { tier: 'edge' } }, datasets })
    let running = await startOperator(world)
    const { hub, namespace } = running
    const restart = async (options: Parameters<typeof startOperator>[1]) => {
      await running.stop()
      running = await startOperator(world, { hub, reuse: namespace, ...options })
    }
    try {
      for (const manifest of [profile, minimalModel(), minimalRound(spec)])
        await world.apply({ ...manifest, metadata: { ...manifest.metadata, namespace } })
      await waitForEvent(running, 'TrainerNotAllowed')
      expect([await listPods(running), hub.campaigns.size]).toEqual([[], 0])
      await restart({ allowedTrainers: [{ ...container, namespaces: [namespace] }] })
      await waitForRound(running)
      const sidecars = (await listPods(running)).map((pod) => pod.spec?.initContainers?.[1])
      expect(sidecars).toMatchObject(Array(3).fill({ name: 'trainer', restartPolicy: 'Always' }))
      await restart({ allowedTrainers: [] })
      await until('the pods are deleted', async () => !(await listPods(running)).some(isNotDeleted))
    } finally {
      await running.stop()
    }
  })

  it.each(POLICIES)(
    'reports PodsRejected for as long as pods are rejected (cause: $name)',
    async (policy) => {
      const makeNamespace = async (name: string): Promise<void> => {
        await world.makeNamespace(name)
        await policy.impose((args, manifest) => kubectl([`--namespace=${name}`, ...args], manifest), name)
      }
      await withCampaign({ ...world, makeNamespace }, {}, async (running) => {
        const { namespace } = running
        const ready = async () =>
          (await getRound(running))?.status?.conditions?.find(({ type }) => type === 'Ready')
        await waitForRound(running)
        await until('pods are rejected', async () => (await ready())?.reason === 'PodsRejected')
        const rejected = await ready()
        expect(rejected?.status).toBe('False')
        expect(rejected?.message).toContain(policy.quote)
        expect(await listPods(running)).toHaveLength(policy.admitted)
        await waitForEvent(running, 'PodsRejected')
        await waitForEvent(running, 'ActionFailed')
        const all = await running.client.listAll(events, { namespace })
        expect(all.find(({ reason }) => reason === 'ActionFailed')?.note).toContain(policy.quote)
        running.hub.endRound(namespace)
        await until('the status shows round 2', async () => (await getRound(running))?.status?.round === 2)
        expect(await ready()).toEqual(rejected)
        await kubectl([`--namespace=${namespace}`, ...policy.lift(namespace)])
        await until('the campaign is Ready', async () => (await ready())?.status === 'True')
        expect(await listPods(running)).toHaveLength(3)
      })
    },
  )

  it('lets a namespace go although a node with a training pod and a collector is unreachable', async () => {
    await withCampaign(world, {}, async (running) => {
      const { client, namespace } = running
      const createPod = (name: string, nodeName: string, labels = {}) =>
        client.create(pods, {
          apiVersion: 'v1',
          kind: 'Pod',
          metadata: { namespace, name, labels },
          spec: { nodeName, containers: [{ name: 'main', image: 'none' }] },
        })
      const listNames = async () => (await listPods(running)).map(({ metadata }) => metadata.name)
      await running.bind((await waitForThreePods(running))!, 'edge-1')
      const ours = { [LABELS.managedBy]: 'tributary', [LABELS.component]: COMPONENTS.collector }
      await createPod('collector-offline', 'edge-1', ours)
      await createPod('collector-online', 'edge-2', ours)
      await createPod('probe', 'edge-1', { [PROBE_LABEL]: 'run' })
      await createPod('foreign', 'edge-1')
      await setReady(world, 'edge-1', 'Unknown')
      try {
        await client.delete(namespaces, { name: namespace })
        await waitForPhase(running, 'Deleting')
        // No controller manager runs here. From Kubernetes 1.33 on, it deletes the other objects only after the pods.
        await kubectl(['delete', 'pods', '--all', '--wait=false', `--namespace=${namespace}`])
        await until('only two pods are left', async () => (await listNames()).length === 2)
        expect(await listNames()).toEqual(['collector-online', 'foreign'])
        expect(await createPod('late', 'edge-2').catch(isNamespaceTerminating)).toBe(true)
        await until('the profile reports the deletion', async () => {
          const [profile] = await client.listAll(deviceProfiles, { namespace })
          return profile?.status?.conditions?.[0]?.reason === 'NamespaceTerminating'
        })
        const reasons = (await getRound(running))?.status?.conditions?.map(({ reason }) => reason)
        expect(reasons).toContain('NamespaceTerminating')
        expect(reasons).not.toContain('PodsRejected')
        await client.delete(edgeModels, ref(namespace))
        await client.delete(federatedRounds, ref(namespace))
        await waitForDeletion(running)
        await until('the model is gone', async () => !(await client.get(edgeModels, ref(namespace))))
      } finally {
        await setReady(world, 'edge-1', 'True')
      }
    })
  })

  it('trains and deletes campaigns with outdated CRDs, warns, and catches up after their upgrade', async () => {
    await kubectl(['delete', 'customresourcedefinition', 'campaignrecords.tributary.dev'])
    const status = '/spec/versions/0/schema/openAPIV3Schema/properties/status/properties'
    const removals = ['record', 'observedUid', 'history/items/properties/trainingLoss'].map((field) => ({
      op: 'remove',
      path: `${status}/${field}`,
    }))
    const crd = 'customresourcedefinition/federatedrounds.tributary.dev'
    await kubectl(['patch', crd, '--type=json', `--patch=${JSON.stringify(removals)}`])
    await withRecording(world, { rounds: 20 }, async (running) => {
      const { client, namespace } = running
      finishRounds(running, 1, 5)
      await waitForEvent(running, 'RecordNotWritten')
      const warning = (await client.listAll(events, { namespace })).find(
        ({ reason }) => reason === 'RecordNotWritten',
      )
      expect(warning?.note).toContain('lacks the CustomResourceDefinition campaignrecords.tributary.dev')
      await waitForEvent(running, 'CrdOutdated')
      await client.delete(federatedRounds, ref(namespace))
      await waitForDeletion(running)
      await running.start({ rounds: 20 })
      finishRounds(running, 1, 20)
      await waitForPhase(running, 'Completed')
      await installCrds(kubectl)
      running.skipTime(60_000)
      expect((await waitForRecord(running, 'Completed')).spec.rounds).toHaveLength(20)
    })
  })
})

function createWorld(server: ApiServer, kubectl: Kubectl): TestCluster {
  const client = createKubeClient(loadKubeConfig(server.kubeconfig), { metrics: createHarness().metrics })
  return {
    client,
    makeNamespace: async (name) => {
      await client.create(namespaces, { apiVersion: 'v1', kind: 'Namespace', metadata: { name } })
      // There is no controller manager to create the default service account, which pod admission requires.
      await kubectl(['create', 'serviceaccount', 'default', `--namespace=${name}`])
    },
    apply: async (manifest) => {
      await kubectl(['apply', '--filename=-'], manifest)
    },
    bind: async ({ metadata: { name, namespace = '' } }, node) => {
      await kubectl(
        ['create', '--filename=-', `--raw=/api/v1/namespaces/${namespace}/pods/${name}/binding`],
        {
          apiVersion: 'v1',
          kind: 'Binding',
          metadata: { name },
          target: { apiVersion: 'v1', kind: 'Node', name: node },
        },
      )
    },
  }
}
