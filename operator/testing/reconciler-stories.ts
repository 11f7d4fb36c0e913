// Reconciler scenarios that assert on cluster state. They run against a real or in-memory API server with no kubelet
// and no garbage collector, so pods stay as they were created.
import { inspect } from 'node:util'
import { expect } from 'vitest'
import { FINALIZER } from '#crds/names.ts'
import { minimalModel, minimalProfile, minimalRound } from '#crds/testing/manifests.ts'
import type { Manifest } from '#crds/testing/manifests.ts'
import type { RoundState } from '#federation/wire/generated/tributary.ts'
import { ParticipantState, RoundState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import type { KubeClient } from '#operator/kube/api.ts'
import type { Clock } from '#operator/kube/clock.ts'
import type { Leadership } from '#operator/kube/lease.ts'
import { daemonSets, events, nodes, pods } from '#operator/kube/resources.ts'
import type { Pod, Taint } from '#operator/kube/resources.ts'
import { createHarness, until } from '#operator/kube/testing/harness.ts'
import { deviceProfiles, edgeModels, federatedRounds } from '#operator/resources.ts'
import type { FederatedRoundResource } from '#operator/resources.ts'
import { startCaches } from '#operator/caches.ts'
import { CollectorSettings } from '#operator/collector-settings.ts'
import { lead } from '#operator/run-operator.ts'
import type { OperatorOptions } from '#operator/run-operator.ts'
import { ScriptedHub } from './scripted-hub.ts'

export interface World {
  client: KubeClient
  makeNamespace: (name: string) => Promise<void>
  /** Applies a manifest as a user would, including the kind's defaults. */
  apply: (manifest: Manifest) => Promise<void>
  /** Binds a pod to a node as the scheduler would. */
  bind: (pod: Pod, node: string) => Promise<void>
}

export interface Story {
  name: string
  run: (world: World) => Promise<void>
}

export interface Running extends World {
  hub: ScriptedHub
  namespace: string
  /** Returns the operator's error log. */
  troubles: () => string
  /** Lists the controllers that have finished a reconcile. */
  active: () => Promise<unknown[]>
  stop: () => Promise<void>
}

const EDGE = ['edge-1', 'edge-2', 'edge-3']

/** Call once before the first scenario. */
export async function makeNodes(world: World): Promise<void> {
  for (const name of EDGE) await makeNode(world, name, { tier: 'edge' })
}

async function makeNode(world: World, name: string, labels: Record<string, string>): Promise<void> {
  await world.client.create(nodes, { apiVersion: 'v1', kind: 'Node', metadata: { name, labels } })
  await setReady(world, name, 'True')
}

async function setReady({ client }: World, name: string, status: 'True' | 'Unknown'): Promise<void> {
  const conditions = [{ type: 'Ready', status, lastTransitionTime: '2026-01-01T00:00:00Z' }]
  await client.applyStatus(nodes, {
    ...{ apiVersion: 'v1', kind: 'Node', metadata: { name }, status: { conditions } },
  })
}

async function changeTaints(
  { client }: World,
  name: string,
  change: (taints: Taint[]) => Taint[],
): Promise<void> {
  const node = await client.get(nodes, { name })
  await client.mergePatch(nodes, { name }, { spec: { taints: change(node?.spec?.taints ?? []) } })
}

const placed = (namespace: string, manifest: Manifest): Manifest => ({
  ...manifest,
  metadata: { ...manifest.metadata, namespace },
})

const profile = (namespace: string, tier = 'edge'): Manifest =>
  placed(
    namespace,
    minimalProfile({
      nodeSelector: { matchLabels: { tier } },
      datasets: [{ name: 'digits', hostPath: '/srv/digits/samples.csv', labelColumns: ['label'] }],
    }),
  )

const model = (namespace: string): Manifest => placed(namespace, minimalModel())

const round = (namespace: string, spec: Record<string, unknown> = {}): Manifest =>
  placed(namespace, minimalRound({ rounds: 2, completion: { minUpdates: 2 }, ...spec }))

let count = 0

/** Starts an operator with a fresh namespace, unless `reuse` is set. */
export async function startOperator(
  world: World,
  { hub = new ScriptedHub(), reuse, wrapClock = (clock) => clock }: OperatorChoices = {},
): Promise<Running> {
  const namespace = reuse ?? `reconcile-${++count}`
  if (!reuse) await world.makeNamespace(namespace)
  const { clock, random, log, lines, metrics, registry } = createHarness()
  const options: OperatorOptions = {
    ...{ client: world.client, hub, random, log, metrics, registry, instance: 'test' },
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
  const leading = await lead(options, watches.caches, leadership)
  return {
    ...world,
    hub,
    namespace,
    troubles: () =>
      lines
        .filter((line) => line.level === 'error')
        .map((line) => `${line.message} ${inspect(line.fields, { depth: 2 })}`)
        .join('\n'),
    active: async () => (await metrics.reconciles.get()).values.map(({ labels }) => labels.controller),
    stop: async () => {
      ended.abort(new Error('test over'))
      await leading.stop()
      await watches.stop()
    },
  }
}

interface OperatorChoices {
  hub?: ScriptedHub
  /** The namespace of a stopped operator to reuse. */
  reuse?: string
  wrapClock?: (clock: Clock) => Clock
}

async function withOperator(
  world: World,
  story: (running: Running) => Promise<void>,
  wrapClock?: (clock: Clock) => Clock,
): Promise<void> {
  const running = await startOperator(world, wrapClock && { wrapClock })
  try {
    await story(running)
  } catch (error) {
    throw new Error(`${String(error)}; the operator logged:\n${running.troubles()}`, { cause: error })
  } finally {
    await running.stop()
  }
}

/** Runs a scenario with an operator and a newly created campaign. */
export function withCampaign(
  world: World,
  spec: Record<string, unknown>,
  story: (running: Running) => Promise<void>,
): Promise<void> {
  return withOperator(world, async (running) => {
    await startCampaign(running, spec)
    await story(running)
  })
}

export async function startCampaign(
  { apply, namespace }: Running,
  spec: Record<string, unknown> = {},
): Promise<void> {
  for (const object of [profile(namespace), model(namespace), round(namespace, spec)]) await apply(object)
}

export const ref = (namespace: string): { namespace: string; name: string } => ({ namespace, name: 'digits' })

export const getRound = ({ client, namespace }: Running): Promise<FederatedRoundResource | undefined> =>
  client.get(federatedRounds, ref(namespace))

export const podsOf = ({ client, namespace }: Running): Promise<Pod[]> => client.listAll(pods, { namespace })

export const isStaying = (pod: Pod): boolean => pod.metadata.deletionTimestamp === undefined

/** Waits until the EdgeModel's status, written by a different controller, shows the campaign's version. */
async function modelFollows({ client, namespace }: Running): Promise<void> {
  const latest = async () => (await client.get(edgeModels, ref(namespace)))?.status?.latestVersion
  await until('the EdgeModel shows v2', async () => (await latest()) === 'v2')
}

export async function phaseIs(running: Running, phase: string): Promise<void> {
  await until(`phase ${phase}`, async () => (await getRound(running))?.status?.phase === phase)
}

export async function threePods(running: Running): Promise<Pod | undefined> {
  await until('three pods', async () => (await podsOf(running)).length === 3)
  return (await podsOf(running))[0]
}

export async function isGone(running: Running): Promise<void> {
  await until('the FederatedRound is deleted', async () => (await getRound(running)) === undefined)
}

export async function isTold(running: Running, reason: string): Promise<void> {
  await until(`the event ${reason}`, async () => (await reasonsOf(running)).includes(reason))
}

async function reasonsOf({ client, namespace }: Running): Promise<(string | undefined)[]> {
  return (await client.listAll(events, { namespace })).map((event) => event.reason)
}

function roundOf({ hub, namespace }: Running): RoundState | undefined {
  return [...hub.campaigns.values()].find(({ plan }) => plan.namespace === namespace)?.state.current
}

export async function roundIsOpen(running: Running, number = 1): Promise<void> {
  await until(`round ${number}`, () => roundOf(running)?.round === number)
}

const CAMPAIGNS: Story[] = [
  {
    name: 'run a campaign from manifests to a published version, then delete it',
    run: (world) =>
      withCampaign(world, {}, async (running) => {
        const { client, hub, namespace } = running
        await phaseIs(running, 'Training')
        const pod = await threePods(running)
        expect(pod?.spec?.automountServiceAccountToken).toBe(false)
        expect(pod?.metadata.ownerReferences?.[0]?.kind).toBe('FederatedRound')
        expect((await getRound(running))?.metadata.finalizers).toEqual([FINALIZER])
        await roundIsOpen(running)
        hub.endRound(namespace)
        await roundIsOpen(running, 2)
        hub.endRound(namespace)
        await phaseIs(running, 'Completed')
        const status = (await getRound(running))?.status
        expect(status).toMatchObject({
          roundProgress: '2/2',
          updatesProgress: '3/3',
          metric: '0.900',
          modelVersion: 'v2',
        })
        expect(status?.history?.map((entry) => entry.round)).toEqual([2, 1])
        await modelFollows(running)
        await until('no pods', async () => !(await podsOf(running)).some(isStaying))
        await isTold(running, 'RoundsDone')
        expect(await reasonsOf(running)).toEqual(
          expect.arrayContaining(['RoundStarted', 'RoundDone', 'VersionPublished']),
        )
        await client.delete(federatedRounds, ref(namespace))
        await isGone(running)
        expect(() => hub.campaignOf(namespace)).toThrow('has no campaign')
      }),
  },
  {
    name: 'write nothing in a steady state, even after a restart',
    run: (world) =>
      withCampaign(world, { rounds: 1 }, async (running) => {
        const { client, hub, namespace, stop } = running
        await roundIsOpen(running)
        hub.endRound(namespace)
        await phaseIs(running, 'Completed')
        await modelFollows(running)
        await stop()
        const versions = async () =>
          Promise.all([
            getRound(running),
            client.get(edgeModels, ref(namespace)),
            client.get(deviceProfiles, { namespace, name: 'gateway' }),
          ]).then((all) => all.map((object) => object?.metadata.resourceVersion))
        const before = await versions()
        const again = await startOperator(world, { hub, reuse: namespace })
        const kinds = ['federatedround', 'edgemodel', 'deviceprofile']
        await until('a reconcile of each kind', async () => {
          const active = await again.active()
          return kinds.every((kind) => active.includes(kind))
        })
        await again.stop()
        expect(await versions()).toEqual(before)
      }),
  },
  {
    name: "retry a round below quorum, fail after the last attempt, and report a node's last failure",
    run: (world) =>
      withCampaign(world, { completion: { minUpdates: 2, maxAttempts: 2 } }, async (running) => {
        const { hub, namespace } = running
        await roundIsOpen(running)
        hub.endRound(namespace, { phase: Phase.SHORT, received: 1 })
        await until('attempt 2', () => roundOf(running)?.attempt === 2)
        const report = { failureReason: 'DatasetUnreadable', failureMessage: 'no such file' }
        const state = { node: 'edge-1', round: 1, connected: true, ...report }
        hub.campaignOf(namespace).state.participants.push(ParticipantState.fromPartial(state))
        hub.endRound(namespace, { phase: Phase.SHORT, received: 1 })
        await phaseIs(running, 'Failed')
        const status = (await getRound(running))?.status
        const failed = status?.conditions?.find(({ type }) => type === 'Failed')
        expect(failed).toMatchObject({ status: 'True', reason: 'QuorumNotReached' })
        const participant = { node: 'edge-1', reason: 'DatasetUnreadable', message: 'no such file' }
        expect(status?.participants).toContainEqual(participant)
        await until('the plan is marked finished', () => hub.campaignOf(namespace).plan.finished)
      }),
  },
  {
    name: 'delete pods while a campaign is suspended, and resume it afterwards',
    run: (world) =>
      withCampaign(world, {}, async (running) => {
        const { apply, hub, namespace } = running
        await threePods(running)
        await apply(round(namespace, { suspend: true }))
        hub.endRound(namespace)
        await phaseIs(running, 'Suspended')
        await until('no pods', async () => !(await podsOf(running)).some(isStaying))
        await apply(round(namespace, { suspend: false }))
        await roundIsOpen(running, 2)
      }),
  },
  {
    name: 'retrain a model on its schedule',
    run: (world) => {
      let aheadMs = 0
      const story = async (running: Running): Promise<void> => {
        const { apply, client, hub, namespace } = running
        await startCampaign(running, { rounds: 1 })
        await roundIsOpen(running)
        hub.endRound(namespace)
        await phaseIs(running, 'Completed')
        const retraining = { federatedRoundRef: { name: 'digits' }, schedule: '* * * * *' }
        await apply(placed(namespace, minimalModel({ retraining })))
        const seen = async () => (await client.get(edgeModels, ref(namespace)))?.status?.retraining
        await until('nextTime is set', async () => (await seen())?.nextTime !== undefined)
        aheadMs = 60_000
        await client.mergePatch(edgeModels, ref(namespace), { metadata: { labels: { touched: 'yes' } } })
        await isTold(running, 'RetrainingStarted')
        const name = (await seen())?.last?.federatedRound ?? ''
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
      return withOperator(world, story, (clock) => ({
        now: () => clock.now() + aheadMs,
        monotonic: () => clock.monotonic(),
        after: (delayMs, callback) => clock.after(delayMs, callback),
      }))
    },
  },
]

const NODES: Story[] = [
  {
    name: "place a zone's edge controller, record it in the status, and replace it when its node is deleted",
    run: (world) =>
      withOperator(world, async (running) => {
        const { apply, client, namespace } = running
        const zoned = ['zoned-1', 'zoned-2', 'zoned-3']
        const labels = { tier: 'zoned', 'topology.kubernetes.io/zone': 'north' }
        for (const name of zoned) await makeNode(world, name, labels)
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
          return old === undefined || !isStaying(old)
        })
        await isTold(running, 'ControllerReplaced')
        await client.delete(federatedRounds, ref(namespace))
        for (const name of zoned) await client.delete(nodes, { name })
      }),
  },
  {
    name: 'wait for the pod on an unreachable node before finalizing a deleted campaign',
    run: (world) =>
      withCampaign(world, {}, async (running) => {
        const { bind, client, namespace } = running
        const pod = await threePods(running)
        const name = pod?.metadata.name ?? ''
        await bind(pod!, 'edge-1')
        await setReady(world, 'edge-1', 'Unknown')
        try {
          await client.delete(federatedRounds, ref(namespace))
          await until('the other pods are gone', async () => (await podsOf(running)).length === 1)
          await phaseIs(running, 'Deleting')
          await until('the AwaitingPods condition', async () => {
            const conditions = (await getRound(running))?.status?.conditions ?? []
            const found = conditions.find(({ type }) => type === 'Progressing')
            const awaited = `${name} (node edge-1, unreachable since `
            return found?.reason === 'AwaitingPods' && found.message.includes(awaited)
          })
          await client.delete(pods, { namespace, name }, { gracePeriodSeconds: 0 })
          await isGone(running)
        } finally {
          await setReady(world, 'edge-1', 'True')
        }
      }),
  },
  {
    name: 'report an unreachable node with its reason, and keep its pod',
    run: (world) =>
      withCampaign(world, {}, async (running) => {
        await threePods(running)
        await setReady(world, 'edge-2', 'Unknown')
        try {
          await until('the node is reported as NodeUnreachable', async () => {
            const participants = (await getRound(running))?.status?.participants ?? []
            return participants.some(({ node, reason }) => node === 'edge-2' && reason === 'NodeUnreachable')
          })
          expect((await podsOf(running)).every(isStaying)).toBe(true)
          await isTold(running, 'NodeUnreachable')
        } finally {
          await setReady(world, 'edge-2', 'True')
        }
      }),
  },
  {
    name: 'exclude a tainted node from the round and report the taint',
    run: async (world) => {
      const taint = { key: 'dedicated', value: 'video', effect: 'NoSchedule' }
      await changeTaints(world, 'edge-3', (taints) => [...taints, taint])
      try {
        await withCampaign(world, {}, async (running) => {
          await roundIsOpen(running)
          expect(roundOf(running)?.participants).toEqual(['edge-1', 'edge-2'])
          expect(await podsOf(running)).toHaveLength(2)
          const participants = (await getRound(running))?.status?.participants
          const leftOut = participants?.find(({ node }) => node === 'edge-3')
          expect(leftOut?.reason).toBe('NodeNotReady')
          expect(leftOut?.message).toContain('the node has the taint dedicated=video:NoSchedule, ')
        })
      } finally {
        await changeTaints(world, 'edge-3', (taints) => taints.filter(({ key }) => key !== taint.key))
      }
    },
  },
]

const SENSORS: Story[] = [
  {
    name: 'create collectors for a profile with sensors, report their devices, and delete them with the sensors',
    run: (world) =>
      withOperator(world, async (running) => {
        const { apply, client, hub, namespace } = running
        const nodeSelector = { matchLabels: { tier: 'edge' } }
        const mqtt = { address: 'mqtt://127.0.0.1', topic: 'press/{device}', secretRef: { name: 'broker' } }
        const sensors = [{ name: 'vibration', mqtt, properties: [{ name: 'rms' }] }]
        await apply(placed(namespace, minimalProfile({ nodeSelector, sensors })))
        const made = () => client.get(daemonSets, { namespace, name: 'gateway-collector' })
        const gateway = () => client.get(deviceProfiles, { namespace, name: 'gateway' })
        const isHeard = async (devices: number) => (await gateway())?.status?.devices === devices
        await until('collectors', async () => (await made()) !== undefined && (await isHeard(0)))
        const before = await made()
        hub.collect((await gateway())?.metadata.uid ?? '', { collectors: 3, devices: 12 })
        // Trigger a reconcile instead of waiting a few seconds for the next poll.
        await client.mergePatch(
          deviceProfiles,
          { namespace, name: 'gateway' },
          { metadata: { labels: { touched: 'yes' } } },
        )
        await until('devices', () => isHeard(12))
        await isTold(running, 'Collecting')
        expect((await made())?.metadata.resourceVersion).toBe(before?.metadata.resourceVersion)
        await client.mergePatch(daemonSets, before!.metadata, {
          spec: { template: { spec: { tolerations: null } } },
        })
        const tolerations = async () => (await made())?.spec?.template.spec.tolerations?.length
        await until('the manual edit is reverted', async () => (await tolerations()) === 1)
        await apply(placed(namespace, minimalProfile({ nodeSelector })))
        await until('no collectors', async () => (await made()) === undefined)
        await until(
          'the Collecting condition is removed',
          async () => !(await gateway())?.status?.conditions?.[1],
        )
      }),
  },
]

const MEMORY: Story[] = [
  {
    name: 'remove a campaign from the hub if its FederatedRound was deleted while the operator was down',
    run: async (world) => {
      const before = await startOperator(world)
      const { client, hub, namespace } = before
      await startCampaign(before)
      await phaseIs(before, 'Training')
      await roundIsOpen(before)
      await before.stop()
      await client.mergePatch(federatedRounds, ref(namespace), { metadata: { finalizers: null } })
      await client.delete(federatedRounds, ref(namespace))
      await isGone(before)
      expect(hub.campaigns.size).toBe(1)
      const after = await startOperator(world, { hub, reuse: namespace })
      try {
        await until('the hub has removed the campaign', () => hub.campaigns.size === 0)
      } finally {
        await after.stop()
      }
    },
  },
  {
    name: 'pass the UIDs of deleted campaigns to new pods',
    run: (world) =>
      withCampaign(world, {}, async (running) => {
        const { apply, client, hub, namespace } = running
        await roundIsOpen(running)
        await apply(round(namespace, { suspend: true }))
        hub.endRound(namespace)
        await phaseIs(running, 'Suspended')
        const uid = (await getRound(running))?.metadata.uid
        await client.delete(federatedRounds, ref(namespace))
        await isGone(running)
        await apply(round(namespace))
        const pod = await threePods(running)
        expect(pod?.spec?.initContainers?.[0]?.env).toContainEqual({
          ...{ name: 'TRIBUTARY_DELETED_CAMPAIGNS', value: uid },
        })
      }),
  },
  {
    name: 'report an unreachable hub, create no pods, and continue when it is back',
    run: (world) =>
      withOperator(world, async (running) => {
        const { client, hub, namespace } = running
        hub.silent = true
        await startCampaign(running)
        await until('the HubUnreachable reason', async () => {
          const conditions = (await getRound(running))?.status?.conditions ?? []
          return conditions.some((condition) => condition.reason === 'HubUnreachable')
        })
        expect(await podsOf(running)).toEqual([])
        hub.silent = false
        await client.mergePatch(edgeModels, ref(namespace), { metadata: { labels: { touched: 'yes' } } })
        await threePods(running)
      }),
  },
  {
    name: 'finalize a model that was created and deleted during a hub outage as soon as the hub is back',
    run: (world) => {
      /** Timers longer than 3 s never fire on this clock, so only an explicit requeue ends the fourth backoff. */
      const impatient = (clock: Clock): Clock => ({
        now: () => clock.now(),
        monotonic: () => clock.monotonic(),
        after: (delayMs, callback) => (delayMs > 3_000 ? () => undefined : clock.after(delayMs, callback)),
      })
      const story = async ({ apply, client, hub, namespace, troubles }: Running): Promise<void> => {
        const seen = () => client.get(edgeModels, ref(namespace))
        hub.silent = true
        await apply(model(namespace))
        await until('the finalizer', async () => (await seen())?.metadata.finalizers?.[0] === FINALIZER)
        await client.delete(edgeModels, ref(namespace))
        await until('four attempts', () => troubles().split('reconcile failed').length > 4)
        hub.return()
        await until('the EdgeModel is deleted', async () => (await seen()) === undefined)
      }
      return withOperator(world, story, impatient)
    },
  },
]

export const STORIES: readonly Story[] = [...NODES, ...CAMPAIGNS, ...SENSORS, ...MEMORY]
