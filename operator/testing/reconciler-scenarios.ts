// Reconciler scenarios that assert on cluster state. They run against a real or in-memory API server with no kubelet
// and no garbage collector, so pods stay as they were created.
import { inspect } from 'node:util'
import { expect } from 'vitest'
import { FINALIZER } from '#crds/common/names.ts'
import { minimalModel, minimalProfile, minimalRound } from '#crds/testing/manifests.ts'
import type { Manifest } from '#crds/testing/manifests.ts'
import type { RoundState } from '#federation/wire/generated/tributary.ts'
import { ParticipantState, RoundState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import type { KubeClient } from '#operator/kube/api.ts'
import type { Leadership } from '#operator/kube/lease.ts'
import { daemonSets, events, nodes, pods } from '#operator/kube/resources.ts'
import type { Pod, Taint } from '#operator/kube/resources.ts'
import { createHarness, until } from '#operator/kube/testing/harness.ts'
import type { Clock } from '#util/clock.ts'
import { deviceProfiles, edgeModels, federatedRounds } from '../runtime/custom-resources.ts'
import type { FederatedRoundResource } from '../runtime/custom-resources.ts'
import { startCaches } from '../runtime/caches.ts'
import { CollectorSettings } from '../pods/collector-settings.ts'
import { startControllers } from '../controllers.ts'
import type { OperatorOptions } from '../controllers.ts'
import { ScriptedHub } from './scripted-hub.ts'

export interface TestCluster {
  client: KubeClient
  makeNamespace: (name: string) => Promise<void>
  /** Applies a manifest as a user would, including the kind's defaults. */
  apply: (manifest: Manifest) => Promise<void>
  /** Binds a pod to a node as the scheduler would. */
  bind: (pod: Pod, node: string) => Promise<void>
}

export interface Scenario {
  name: string
  run: (cluster: TestCluster) => Promise<void>
}

export interface RunningOperator extends TestCluster {
  hub: ScriptedHub
  namespace: string
  /** Returns the operator's error log. */
  errorLog: () => string
  /** Lists the controllers that have finished a reconcile. */
  activeControllers: () => Promise<unknown[]>
  stop: () => Promise<void>
}

const EDGE = ['edge-1', 'edge-2', 'edge-3']

/** Call once before the first scenario. */
export async function makeNodes(cluster: TestCluster): Promise<void> {
  for (const name of EDGE) await makeNode(cluster, name, { tier: 'edge' })
}

async function makeNode(cluster: TestCluster, name: string, labels: Record<string, string>): Promise<void> {
  await cluster.client.create(nodes, { apiVersion: 'v1', kind: 'Node', metadata: { name, labels } })
  await setReady(cluster, name, 'True')
}

export async function setReady(
  { client }: TestCluster,
  name: string,
  status: 'True' | 'Unknown',
): Promise<void> {
  const conditions = [{ type: 'Ready', status, lastTransitionTime: '2026-01-01T00:00:00Z' }]
  await client.applyStatus(nodes, {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name },
    status: { conditions },
  })
}

async function changeTaints(
  { client }: TestCluster,
  name: string,
  change: (taints: Taint[]) => Taint[],
): Promise<void> {
  const node = await client.get(nodes, { name })
  await client.mergePatch(nodes, { name }, { spec: { taints: change(node?.spec?.taints ?? []) } })
}

const inNamespace = (namespace: string, manifest: Manifest): Manifest => ({
  ...manifest,
  metadata: { ...manifest.metadata, namespace },
})

const profile = (namespace: string, tier = 'edge'): Manifest =>
  inNamespace(
    namespace,
    minimalProfile({
      nodeSelector: { matchLabels: { tier } },
      datasets: [{ name: 'digits', hostPath: '/srv/digits/samples.csv', labelColumns: ['label'] }],
    }),
  )

const model = (namespace: string): Manifest => inNamespace(namespace, minimalModel())

const round = (namespace: string, spec: Record<string, unknown> = {}): Manifest =>
  inNamespace(namespace, minimalRound({ rounds: 2, completion: { minUpdates: 2 }, ...spec }))

let count = 0

/** Starts an operator with a fresh namespace, unless `reuse` is set. */
export async function startOperator(
  cluster: TestCluster,
  { hub = new ScriptedHub(), reuse, wrapClock = (clock) => clock, ...settings }: StartOptions = {},
): Promise<RunningOperator> {
  const namespace = reuse ?? `reconcile-${++count}`
  if (!reuse) await cluster.makeNamespace(namespace)
  const { clock, random, log, lines, metrics, registry } = createHarness()
  const options: OperatorOptions = {
    client: cluster.client,
    hub,
    random,
    log,
    metrics,
    registry,
    instance: 'test',
    ...settings,
    clock: wrapClock(clock),
    installation: { namespace, ownerReferences: [] },
    podSettings: {
      image: 'tributary/edge-agent:test',
      imagePullPolicy: 'Never',
      hubAddress: '192.0.2.1:30843',
      hubCertificateAuthority: 'PEM',
      campaignsFolder: '/var/lib/tributary-campaigns',
    },
    collectors: { collector: CollectorSettings.parse({}), agentPort: 8000 },
  }
  const watches = startCaches(options)
  const ended = new AbortController()
  const leadership: Leadership = { signal: ended.signal, assertHeld: () => undefined }
  const leading = await startControllers(options, watches.caches, leadership)
  return {
    ...cluster,
    hub,
    namespace,
    errorLog: () =>
      lines
        .filter((line) => line.level === 'error')
        .map((line) => `${line.message} ${inspect(line.fields, { depth: 2 })}`)
        .join('\n'),
    activeControllers: async () =>
      (await metrics.reconciles.get()).values.map(({ labels }) => labels.controller),
    stop: async () => {
      ended.abort(new Error('test over'))
      await leading.stop()
      await watches.stop()
    },
  }
}

interface StartOptions extends Pick<OperatorOptions, 'allowedTrainers' | 'recordLimit'> {
  hub?: ScriptedHub
  /** Reuse this namespace, which a stopped operator left behind. */
  reuse?: string
  wrapClock?: (clock: Clock) => Clock
}

async function withOperator(
  cluster: TestCluster,
  scenario: (running: RunningOperator) => Promise<void>,
  wrapClock?: (clock: Clock) => Clock,
): Promise<void> {
  const running = await startOperator(cluster, wrapClock && { wrapClock })
  try {
    await scenario(running)
  } catch (error) {
    throw new Error(`${String(error)}; the operator logged:\n${running.errorLog()}`, { cause: error })
  } finally {
    await running.stop()
  }
}

/** Runs a scenario with an operator and a newly created campaign. */
export function withCampaign(
  cluster: TestCluster,
  spec: Record<string, unknown>,
  scenario: (running: RunningOperator) => Promise<void>,
): Promise<void> {
  return withOperator(cluster, async (running) => {
    await startCampaign(running, spec)
    await scenario(running)
  })
}

export async function startCampaign(
  { apply, namespace }: RunningOperator,
  spec: Record<string, unknown> = {},
): Promise<void> {
  for (const object of [profile(namespace), model(namespace), round(namespace, spec)]) await apply(object)
}

export const ref = (namespace: string): { namespace: string; name: string } => ({ namespace, name: 'digits' })

export const getRound = ({
  client,
  namespace,
}: RunningOperator): Promise<FederatedRoundResource | undefined> =>
  client.get(federatedRounds, ref(namespace))

export const listPods = ({ client, namespace }: RunningOperator): Promise<Pod[]> =>
  client.listAll(pods, { namespace })

export const isNotDeleted = (pod: Pod): boolean => pod.metadata.deletionTimestamp === undefined

/** Waits until the EdgeModel's status shows the campaign's version. Another controller writes that status. */
async function waitForModelVersion({ client, namespace }: RunningOperator): Promise<void> {
  const latest = async () => (await client.get(edgeModels, ref(namespace)))?.status?.latestVersion
  await until('the EdgeModel shows v2', async () => (await latest()) === 'v2')
}

export async function waitForPhase(running: RunningOperator, phase: string): Promise<void> {
  await until(`phase ${phase}`, async () => (await getRound(running))?.status?.phase === phase)
}

export async function waitForThreePods(running: RunningOperator): Promise<Pod | undefined> {
  await until('three pods', async () => (await listPods(running)).length === 3)
  return (await listPods(running))[0]
}

export async function waitForDeletion(running: RunningOperator): Promise<void> {
  await until('the FederatedRound is deleted', async () => (await getRound(running)) === undefined)
}

export async function waitForEvent(running: RunningOperator, reason: string): Promise<void> {
  await until(`the event ${reason}`, async () => (await listEventReasons(running)).includes(reason))
}

async function listEventReasons({ client, namespace }: RunningOperator): Promise<(string | undefined)[]> {
  return (await client.listAll(events, { namespace })).map((event) => event.reason)
}

function getHubRound({ hub, namespace }: RunningOperator): RoundState | undefined {
  return [...hub.campaigns.values()].find(({ plan }) => plan.namespace === namespace)?.state.current
}

export async function waitForRound(running: RunningOperator, number = 1): Promise<void> {
  await until(`round ${number}`, () => getHubRound(running)?.round === number)
}

const CAMPAIGNS: Scenario[] = [
  {
    name: 'run a campaign from creation through publishing to deletion',
    run: (cluster) =>
      withCampaign(cluster, {}, async (running) => {
        const { client, hub, namespace } = running
        await waitForPhase(running, 'Training')
        const pod = await waitForThreePods(running)
        expect(pod?.spec?.automountServiceAccountToken).toBe(false)
        expect(pod?.metadata.ownerReferences?.[0]?.kind).toBe('FederatedRound')
        expect((await getRound(running))?.metadata.finalizers).toEqual([FINALIZER])
        await waitForRound(running)
        hub.endRound(namespace)
        await waitForRound(running, 2)
        hub.endRound(namespace)
        await waitForPhase(running, 'Completed')
        const status = (await getRound(running))?.status
        expect(status).toMatchObject({
          roundProgress: '2/2',
          updatesProgress: '3/3',
          metric: '0.900',
          modelVersion: 'v2',
        })
        expect(status?.history?.map((entry) => entry.round)).toEqual([2, 1])
        await waitForModelVersion(running)
        await until('no pods', async () => !(await listPods(running)).some(isNotDeleted))
        await waitForEvent(running, 'RoundsDone')
        expect(await listEventReasons(running)).toEqual(
          expect.arrayContaining(['RoundStarted', 'RoundDone', 'VersionPublished']),
        )
        await client.delete(federatedRounds, ref(namespace))
        await waitForDeletion(running)
        expect(() => hub.requireCampaign(namespace)).toThrow('has no campaign')
      }),
  },
  {
    name: 'write nothing in a steady state, even after a restart',
    run: (cluster) =>
      withCampaign(cluster, { rounds: 1 }, async (running) => {
        const { client, hub, namespace, stop } = running
        await waitForRound(running)
        hub.endRound(namespace)
        await waitForPhase(running, 'Completed')
        await waitForModelVersion(running)
        await until('the record', async () => (await getRound(running))?.status?.record !== undefined)
        await stop()
        const versions = async () =>
          Promise.all([
            getRound(running),
            client.get(edgeModels, ref(namespace)),
            client.get(deviceProfiles, { namespace, name: 'gateway' }),
          ]).then((all) => all.map((object) => object?.metadata.resourceVersion))
        const before = await versions()
        const again = await startOperator(cluster, { hub, reuse: namespace })
        const kinds = ['federatedround', 'edgemodel', 'deviceprofile']
        await until('a reconcile of each kind', async () => {
          const active = await again.activeControllers()
          return kinds.every((kind) => active.includes(kind))
        })
        await again.stop()
        expect(await versions()).toEqual(before)
      }),
  },
  {
    name: "fail a campaign after its last attempt misses the quorum, and report a node's failure",
    run: (cluster) =>
      withCampaign(cluster, { completion: { minUpdates: 2, maxAttempts: 2 } }, async (running) => {
        const { hub, namespace } = running
        await waitForRound(running)
        hub.endRound(namespace, { phase: Phase.SHORT, received: 1 })
        await until('attempt 2', () => getHubRound(running)?.attempt === 2)
        const report = { failureReason: 'DatasetUnreadable', failureMessage: 'no such file' }
        const state = { node: 'edge-1', round: 1, connected: true, ...report }
        hub.requireCampaign(namespace).state.participants.push(ParticipantState.fromPartial(state))
        hub.endRound(namespace, { phase: Phase.SHORT, received: 1 })
        await waitForPhase(running, 'Failed')
        const status = (await getRound(running))?.status
        const failed = status?.conditions?.find(({ type }) => type === 'Failed')
        expect(failed).toMatchObject({ status: 'True', reason: 'QuorumNotReached' })
        const participant = { node: 'edge-1', reason: 'DatasetUnreadable', message: 'no such file' }
        expect(status?.participants).toContainEqual(participant)
        await until('the plan is marked finished', () => hub.requireCampaign(namespace).plan.finished)
      }),
  },
  {
    name: 'delete pods while a campaign is suspended, and resume it afterwards',
    run: (cluster) =>
      withCampaign(cluster, {}, async (running) => {
        const { apply, hub, namespace } = running
        await waitForThreePods(running)
        await apply(round(namespace, { suspend: true }))
        hub.endRound(namespace)
        await waitForPhase(running, 'Suspended')
        await until('no pods', async () => !(await listPods(running)).some(isNotDeleted))
        await apply(round(namespace, { suspend: false }))
        await waitForRound(running, 2)
      }),
  },
  {
    name: 'retrain a model on its schedule',
    run: (cluster) => {
      let aheadMs = 0
      const scenario = async (running: RunningOperator): Promise<void> => {
        const { apply, client, hub, namespace } = running
        await startCampaign(running, { rounds: 1 })
        await waitForRound(running)
        hub.endRound(namespace)
        await waitForPhase(running, 'Completed')
        const retraining = { federatedRoundRef: { name: 'digits' }, schedule: '* * * * *' }
        await apply(inNamespace(namespace, minimalModel({ retraining })))
        const read = async () => (await client.get(edgeModels, ref(namespace)))?.status?.retraining
        await until('nextTime is set', async () => (await read())?.nextTime !== undefined)
        aheadMs = 60_000
        await client.mergePatch(edgeModels, ref(namespace), { metadata: { labels: { touched: 'yes' } } })
        await waitForEvent(running, 'RetrainingStarted')
        const name = (await read())?.last?.federatedRound ?? ''
        const copy = await client.get(federatedRounds, { namespace, name })
        expect(copy?.spec).toEqual((await getRound(running))?.spec)
        expect(copy?.metadata.ownerReferences?.[0]?.kind).toBe('EdgeModel')
        // Clean up, because operators in later scenarios also watch this namespace.
        await client.delete(edgeModels, ref(namespace))
        await until('the model is gone', async () => !(await client.get(edgeModels, ref(namespace))))
        const left = async () =>
          (await client.listAll(federatedRounds, { namespace })).map(({ metadata }) => metadata)
        for (const each of await left()) await client.delete(federatedRounds, each)
        await until('its campaigns are gone', async () => (await left()).length === 0)
      }
      return withOperator(cluster, scenario, (clock) => ({
        now: () => clock.now() + aheadMs,
        monotonic: () => clock.monotonic(),
        after: (delayMs, callback) => clock.after(delayMs, callback),
      }))
    },
  },
]

const NODES: Scenario[] = [
  {
    name: "replace a zone's edge controller when its node is deleted",
    run: (cluster) =>
      withOperator(cluster, async (running) => {
        const { apply, client, namespace } = running
        const zoned = ['zoned-1', 'zoned-2', 'zoned-3']
        const labels = { tier: 'zoned', 'topology.kubernetes.io/zone': 'north' }
        for (const name of zoned) await makeNode(cluster, name, labels)
        await apply(profile(namespace, 'zoned'))
        await apply(model(namespace))
        await apply(round(namespace, { hierarchy: { type: 'Zones' } }))
        const zoneIn = async (epoch: number, last = '') => {
          const zone = (await getRound(running))?.status?.tiers?.[0]
          return zone?.epoch === epoch && zone.podUid !== undefined && zone.podUid !== last ? zone : undefined
        }
        await until('the first epoch', async () => (await zoneIn(1)) !== undefined)
        const first = await zoneIn(1)
        const pod = await client.get(pods, { namespace, name: first?.pod ?? '' })
        expect(pod?.metadata.uid).toBe(first?.podUid)
        expect(pod?.spec?.hostNetwork).toBe(true)
        await client.delete(nodes, { name: first?.node ?? '' })
        await until('the second epoch', async () => (await zoneIn(2)) !== undefined)
        const second = await zoneIn(2)
        expect(second?.node).toMatch(/^zoned-/)
        expect(second?.node).not.toBe(first?.node)
        await until('the old pod is deleted', async () => {
          const old = await client.get(pods, { namespace, name: first?.pod ?? '' })
          return old === undefined || !isNotDeleted(old)
        })
        await waitForEvent(running, 'ControllerReplaced')
        await client.delete(federatedRounds, ref(namespace))
        for (const name of zoned) await client.delete(nodes, { name })
      }),
  },
  {
    name: 'wait for the pod on an unreachable node before finalizing a deleted campaign',
    run: (cluster) =>
      withCampaign(cluster, {}, async (running) => {
        const { bind, client, namespace } = running
        const pod = await waitForThreePods(running)
        const name = pod?.metadata.name ?? ''
        await bind(pod!, 'edge-1')
        await setReady(cluster, 'edge-1', 'Unknown')
        try {
          await client.delete(federatedRounds, ref(namespace))
          await until('the other pods are gone', async () => (await listPods(running)).length === 1)
          await waitForPhase(running, 'Deleting')
          await until('the AwaitingPods condition', async () => {
            const conditions = (await getRound(running))?.status?.conditions ?? []
            const found = conditions.find(({ type }) => type === 'Progressing')
            const awaited = `${name} (node edge-1, unreachable since `
            return found?.reason === 'AwaitingPods' && found.message.includes(awaited)
          })
          await client.delete(pods, { namespace, name }, { gracePeriodSeconds: 0 })
          await waitForDeletion(running)
        } finally {
          await setReady(cluster, 'edge-1', 'True')
        }
      }),
  },
  {
    name: 'report an unreachable node with its reason, and keep its pod',
    run: (cluster) =>
      withCampaign(cluster, {}, async (running) => {
        await waitForThreePods(running)
        await setReady(cluster, 'edge-2', 'Unknown')
        try {
          await until('the node is reported as NodeUnreachable', async () => {
            const participants = (await getRound(running))?.status?.participants ?? []
            return participants.some(({ node, reason }) => node === 'edge-2' && reason === 'NodeUnreachable')
          })
          expect((await listPods(running)).every(isNotDeleted)).toBe(true)
          await waitForEvent(running, 'NodeUnreachable')
        } finally {
          await setReady(cluster, 'edge-2', 'True')
        }
      }),
  },
  {
    name: 'exclude a tainted node from the round and report the taint',
    run: async (cluster) => {
      const taint = { key: 'dedicated', value: 'video', effect: 'NoSchedule' }
      await changeTaints(cluster, 'edge-3', (taints) => [...taints, taint])
      try {
        await withCampaign(cluster, {}, async (running) => {
          await waitForRound(running)
          expect(getHubRound(running)?.participants).toEqual(['edge-1', 'edge-2'])
          expect(await listPods(running)).toHaveLength(2)
          const participants = (await getRound(running))?.status?.participants
          const excluded = participants?.find(({ node }) => node === 'edge-3')
          expect(excluded?.reason).toBe('NodeNotReady')
          expect(excluded?.message).toContain('the node has the taint dedicated=video:NoSchedule, ')
        })
      } finally {
        await changeTaints(cluster, 'edge-3', (taints) => taints.filter(({ key }) => key !== taint.key))
      }
    },
  },
]

const SENSORS: Scenario[] = [
  {
    name: 'create, repair and delete the collectors of a profile with sensors',
    run: (cluster) =>
      withOperator(cluster, async (running) => {
        const { apply, client, hub, namespace } = running
        const nodeSelector = { matchLabels: { tier: 'edge' } }
        const mqtt = { address: 'mqtt://127.0.0.1', topic: 'press/{device}', secretRef: { name: 'broker' } }
        const sensors = [{ name: 'vibration', mqtt, properties: [{ name: 'rms' }] }]
        await apply(inNamespace(namespace, minimalProfile({ nodeSelector, sensors })))
        const getDaemonSet = () => client.get(daemonSets, { namespace, name: 'gateway-collector' })
        const gateway = () => client.get(deviceProfiles, { namespace, name: 'gateway' })
        const hasDevices = async (devices: number) => (await gateway())?.status?.devices === devices
        await until('collectors', async () => (await getDaemonSet()) !== undefined && (await hasDevices(0)))
        const before = await getDaemonSet()
        hub.collect((await gateway())?.metadata.uid ?? '', { collectors: 3, devices: 12 })
        // Trigger a reconcile instead of waiting a few seconds for the next poll.
        await client.mergePatch(
          deviceProfiles,
          { namespace, name: 'gateway' },
          { metadata: { labels: { touched: 'yes' } } },
        )
        await until('devices', () => hasDevices(12))
        await waitForEvent(running, 'Collecting')
        expect((await getDaemonSet())?.metadata.resourceVersion).toBe(before?.metadata.resourceVersion)
        await client.mergePatch(daemonSets, before!.metadata, {
          spec: { template: { spec: { tolerations: null } } },
        })
        const tolerations = async () => (await getDaemonSet())?.spec?.template.spec.tolerations?.length
        await until('the manual edit is reverted', async () => (await tolerations()) === 1)
        await apply(inNamespace(namespace, minimalProfile({ nodeSelector })))
        await until('no collectors', async () => (await getDaemonSet()) === undefined)
        await until(
          'the Collecting condition is removed',
          async () => !(await gateway())?.status?.conditions?.[1],
        )
      }),
  },
]

const OUTAGES: Scenario[] = [
  {
    name: 'remove a campaign from the hub if its FederatedRound was deleted while the operator was down',
    run: async (cluster) => {
      const before = await startOperator(cluster)
      const { client, hub, namespace } = before
      await startCampaign(before)
      await waitForPhase(before, 'Training')
      await waitForRound(before)
      await before.stop()
      await client.mergePatch(federatedRounds, ref(namespace), { metadata: { finalizers: null } })
      await client.delete(federatedRounds, ref(namespace))
      await waitForDeletion(before)
      expect(hub.campaigns.size).toBe(1)
      const after = await startOperator(cluster, { hub, reuse: namespace })
      try {
        await until('the hub has removed the campaign', () => hub.campaigns.size === 0)
      } finally {
        await after.stop()
      }
    },
  },
  {
    name: 'pass the UIDs of deleted campaigns to new pods',
    run: (cluster) =>
      withCampaign(cluster, {}, async (running) => {
        const { apply, client, hub, namespace } = running
        await waitForRound(running)
        await apply(round(namespace, { suspend: true }))
        hub.endRound(namespace)
        await waitForPhase(running, 'Suspended')
        const uid = (await getRound(running))?.metadata.uid
        await client.delete(federatedRounds, ref(namespace))
        await waitForDeletion(running)
        await apply(round(namespace))
        const pod = await waitForThreePods(running)
        expect(pod?.spec?.initContainers?.[0]?.env).toContainEqual({
          name: 'TRIBUTARY_DELETED_CAMPAIGNS',
          value: uid,
        })
      }),
  },
  {
    name: 'create no pods while the hub is unreachable, and continue when it is back',
    run: (cluster) =>
      withOperator(cluster, async (running) => {
        const { client, hub, namespace } = running
        hub.silent = true
        await startCampaign(running)
        await until('the HubUnreachable reason', async () => {
          const conditions = (await getRound(running))?.status?.conditions ?? []
          return conditions.some((condition) => condition.reason === 'HubUnreachable')
        })
        expect(await listPods(running)).toEqual([])
        hub.silent = false
        await client.mergePatch(edgeModels, ref(namespace), { metadata: { labels: { touched: 'yes' } } })
        await waitForThreePods(running)
      }),
  },
  {
    name: 'finalize a model that was deleted during a hub outage as soon as the hub is back',
    run: (cluster) => {
      /** This clock drops timers longer than 3 s. The fourth backoff can then end only through an explicit requeue. */
      const dropLongTimers = (clock: Clock): Clock => ({
        now: () => clock.now(),
        monotonic: () => clock.monotonic(),
        after: (delayMs, callback) => (delayMs > 3_000 ? () => undefined : clock.after(delayMs, callback)),
      })
      const scenario = async ({
        apply,
        client,
        hub,
        namespace,
        errorLog,
      }: RunningOperator): Promise<void> => {
        const read = () => client.get(edgeModels, ref(namespace))
        hub.silent = true
        await apply(model(namespace))
        await until('the finalizer', async () => (await read())?.metadata.finalizers?.[0] === FINALIZER)
        await client.delete(edgeModels, ref(namespace))
        await until('four attempts', () => errorLog().split('reconcile failed').length > 4)
        hub.recover()
        await until('the EdgeModel is deleted', async () => (await read()) === undefined)
      }
      return withOperator(cluster, scenario, dropLongTimers)
    },
  },
]

export const SCENARIOS: readonly Scenario[] = [...NODES, ...CAMPAIGNS, ...SENSORS, ...OUTAGES]
