// Reconciler scenarios in which Kubernetes objects or the hub are restored from a backup.
import { expect } from 'vitest'
import { LABELS } from '#crds/names.ts'
import { HistoryState, ModelState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import { pods } from '#operator/kube/resources.ts'
import { until } from '#operator/kube/testing/harness.ts'
import type { KubeObject } from '#operator/kube/types.ts'
import { edgeModels, federatedRounds } from '#operator/resources.ts'
import {
  getRound,
  isGone,
  isStaying,
  isTold,
  phaseIs,
  podsOf,
  ref,
  roundIsOpen,
  startCampaign,
  startOperator,
  threePods,
  withCampaign,
} from './reconciler-stories.ts'
import type { Running, Story, World } from './reconciler-stories.ts'

const ONE_ROUND = { rounds: 1 }

const recordedUid = ({ hub, namespace }: Running) => hub.completions.get(`${namespace}/digits`)?.uid

async function isRecorded(running: Running): Promise<void> {
  const uid = (await getRound(running))?.metadata.uid
  await until('the hub has the record', () => recordedUid(running) === uid)
}

async function complete(running: Running): Promise<void> {
  await roundIsOpen(running)
  running.hub.endRound(running.namespace)
  await phaseIs(running, 'Completed')
  const record = () => running.hub.completions.get(`${running.namespace}/digits`)?.completion ?? ''
  await until('the hub has the result', () => record().includes('result'))
  await until('no pods', async () => !(await podsOf(running)).some(isStaying))
}

/** Simulates a restore: deletes the objects while the operator is stopped, then reapplies the manifests. */
async function restore(
  before: Running,
  spec: Record<string, unknown>,
  story: (running: Running) => Promise<void>,
): Promise<void> {
  const { client, hub, namespace } = before
  await before.stop()
  for (const type of [federatedRounds, edgeModels]) {
    await client.mergePatch<KubeObject>(type, ref(namespace), { metadata: { finalizers: null } })
    await client.delete(type, ref(namespace))
  }
  await startCampaign(before, spec)
  const running = await startOperator(before, { hub, reuse: namespace })
  try {
    await story(running)
  } finally {
    await running.stop()
  }
}

async function staysCompleted(running: Running): Promise<void> {
  await phaseIs(running, 'Completed')
  await isRecorded(running)
  await until(
    'the orphan is dropped',
    () => ![...running.hub.campaigns.values()].some(({ plan }) => plan.namespace === running.namespace),
  )
  const { status } = (await getRound(running)) ?? {}
  expect(status).toMatchObject({ modelVersion: 'v2', metric: '0.900' })
  expect(status?.conditions?.find(({ type }) => type === 'Complete')?.reason).toBe('Restored')
  expect((await podsOf(running)).filter(isStaying)).toEqual([])
}

async function deleteAndCreate(running: Running): Promise<void> {
  await running.client.delete(federatedRounds, ref(running.namespace))
  await isGone(running)
  await startCampaign(running, ONE_ROUND)
}

const withCompleted = (world: World, story: (running: Running) => Promise<void>): Promise<void> =>
  withCampaign(world, ONE_ROUND, async (running) => {
    await complete(running)
    await story(running)
  })

export const RESTORE_STORIES: readonly Story[] = [
  {
    name: 'keep a campaign completed across a wiped hub and two restores, until it is deleted',
    run: (world) =>
      withCompleted(world, async (first) => {
        first.hub.completions.clear()
        first.hub.return()
        await isRecorded(first)
        await restore(first, ONE_ROUND, async (second) => {
          await staysCompleted(second)
          await until('the model is marked as orphaned', () => second.hub.orphanedModels.size > 0)
          await restore(second, ONE_ROUND, async (third) => {
            await staysCompleted(third)
            await deleteAndCreate(third)
            await roundIsOpen(third)
            expect((await getRound(third))?.status?.restarted).toBeUndefined()
          })
        })
      }),
  },
  {
    name: 'retrain a campaign that is restored with a different spec',
    run: (world) =>
      withCompleted(world, (before) =>
        restore(before, { rounds: 2 }, (running) => phaseIs(running, 'Training')),
      ),
  },
  {
    name: "train a new campaign although the hub's backup has the record of a deleted one",
    run: (world) =>
      withCompleted(world, async (running) => {
        const backup = [...running.hub.completions]
        await running.client.delete(federatedRounds, ref(running.namespace))
        await isGone(running)
        for (const [key, plan] of backup) running.hub.completions.set(key, plan)
        await startCampaign(running, ONE_ROUND)
        await phaseIs(running, 'Training')
      }),
  },
  {
    name: 'restart a running campaign after a restore, and delete pods that were restored without an owner',
    run: (world) =>
      withCampaign(world, {}, async (before) => {
        await threePods(before)
        await isRecorded(before)
        await before.stop()
        for (const { metadata } of await podsOf(before))
          await before.client.mergePatch(pods, metadata, { metadata: { ownerReferences: null } })
        await restore(before, {}, async (running) => {
          await isTold(running, 'CampaignRestarted')
          const uid = (await getRound(running))?.metadata.uid
          await until('only pods of the new campaign remain', async () => {
            const owners = (await podsOf(running)).map(
              ({ metadata }) => metadata.labels?.[LABELS.federatedRound],
            )
            return owners.length === 3 && owners.every((owner) => owner === uid)
          })
        })
      }),
  },
  {
    name: 'make a campaign wait while its model is being recovered',
    run: (world) =>
      withCampaign(world, ONE_ROUND, async (running) => {
        const { hub, namespace } = running
        await roundIsOpen(running)
        const history = HistoryState.fromPartial({ reason: 'HubDataLost', message: 'version 4 is lost' })
        hub.report(namespace, { phase: Phase.REFUSED, history })
        hub.endRound(namespace)
        await phaseIs(running, 'Waiting')
        const ready = (await getRound(running))?.status?.conditions?.find(({ type }) => type === 'Ready')
        expect(ready?.message).toContain('HubDataLost: version 4 is lost')
        expect(hub.campaignOf(namespace).state.publishedVersion).toBe(0)
        hub.report(namespace, { phase: Phase.READY, history: undefined })
        await phaseIs(running, 'Completed')
      }),
  },
]
