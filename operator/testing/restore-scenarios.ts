// Reconciler scenarios in which Kubernetes objects or the hub are restored from a backup.
import { expect } from 'vitest'
import { findCondition } from '#crds/common/find-condition.ts'
import { LABELS } from '#crds/common/names.ts'
import { HistoryState, ModelState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import { pods } from '#operator/kube/resources.ts'
import { until } from '#operator/kube/testing/harness.ts'
import type { KubeObject } from '#operator/kube/types.ts'
import { edgeModels, federatedRounds } from '../runtime/custom-resources.ts'
import {
  getRound,
  waitForDeletion,
  isNotDeleted,
  waitForEvent,
  waitForPhase,
  listPods,
  ref,
  waitForRound,
  startCampaign,
  startOperator,
  waitForThreePods,
  withCampaign,
} from './reconciler-scenarios.ts'
import type { RunningOperator, Scenario, TestCluster } from './reconciler-scenarios.ts'

const ONE_ROUND = { rounds: 1 }

const recordedUid = ({ hub, namespace }: RunningOperator) => hub.completions.get(`${namespace}/digits`)?.uid

async function waitForRecord(running: RunningOperator): Promise<void> {
  const uid = (await getRound(running))?.metadata.uid
  await until('the hub has the record', () => recordedUid(running) === uid)
}

async function completeCampaign(running: RunningOperator): Promise<void> {
  await waitForRound(running)
  running.hub.endRound(running.namespace)
  await waitForPhase(running, 'Completed')
  const record = () => running.hub.completions.get(`${running.namespace}/digits`)?.completion ?? ''
  await until('the hub has the result', () => record().includes('"record"'))
  await until('no pods', async () => !(await listPods(running)).some(isNotDeleted))
}

/** Simulates a restore: deletes the objects while the operator is stopped, then reapplies the manifests. */
async function restore(
  before: RunningOperator,
  spec: Record<string, unknown>,
  scenario: (running: RunningOperator) => Promise<void>,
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
    await scenario(running)
  } finally {
    await running.stop()
  }
}

async function expectStillCompleted(running: RunningOperator): Promise<void> {
  await waitForPhase(running, 'Completed')
  await waitForRecord(running)
  await until(
    'the orphan is dropped',
    () => ![...running.hub.campaigns.values()].some(({ plan }) => plan.namespace === running.namespace),
  )
  const { status } = (await getRound(running)) ?? {}
  expect(status).toMatchObject({ modelVersion: 'v2', metric: '0.900' })
  expect(status?.conditions?.find(({ type }) => type === 'Complete')?.reason).toBe('Restored')
  expect(findCondition({ status }, 'SpecApplied')).toBeUndefined()
  expect((await listPods(running)).filter(isNotDeleted)).toEqual([])
}

/** Edits the campaign, and returns the reason of SpecApplied once the operator has seen the edit. */
async function edit(running: RunningOperator, patch: object): Promise<string | undefined> {
  const { metadata } = await running.client.mergePatch(federatedRounds, ref(running.namespace), patch)
  await until(
    'the edit is observed',
    async () => (await getRound(running))?.status?.observedGeneration === metadata.generation,
  )
  return getEditReason(running)
}

const getEditReason = async (running: RunningOperator): Promise<string | undefined> =>
  findCondition((await getRound(running)) ?? {}, 'SpecApplied')?.reason

async function deleteAndCreate(running: RunningOperator): Promise<void> {
  await running.client.delete(federatedRounds, ref(running.namespace))
  await waitForDeletion(running)
  await startCampaign(running, ONE_ROUND)
}

const withCompleted = (
  cluster: TestCluster,
  scenario: (running: RunningOperator) => Promise<void>,
): Promise<void> =>
  withCampaign(cluster, ONE_ROUND, async (running) => {
    await completeCampaign(running)
    await scenario(running)
  })

export const RESTORE_SCENARIOS: readonly Scenario[] = [
  {
    name: 'keep a campaign completed across a wiped hub and two restores, until it is deleted',
    run: (cluster) =>
      withCompleted(cluster, async (first) => {
        first.hub.completions.clear()
        first.hub.recover()
        await waitForRecord(first)
        await restore(first, ONE_ROUND, async (second) => {
          await expectStillCompleted(second)
          await until('the model is marked as orphaned', () => second.hub.orphanedModels.size > 0)
          await restore(second, ONE_ROUND, async (third) => {
            await expectStillCompleted(third)
            await deleteAndCreate(third)
            await waitForRound(third)
            expect((await getRound(third))?.status?.restarted).toBeUndefined()
          })
        })
      }),
  },
  {
    name: 'report edits that miss the pods or follow the end, but not those of a restore',
    run: (cluster) =>
      withCampaign(cluster, ONE_ROUND, async (running) => {
        await waitForThreePods(running)
        await waitForRound(running)
        await edit(running, { spec: { maxOfflineSeconds: 600 } })
        await waitForEvent(running, 'PodsOutdated')
        await completeCampaign(running)
        expect(
          await edit(running, { metadata: { labels: { a: 'b' } }, spec: { suspend: true } }),
        ).toBeUndefined()
        expect(await edit(running, { spec: { rounds: 2 } })).toBe('EditIgnored')
        expect(await edit(running, { spec: { rounds: 1 } })).toBeUndefined()
        expect(await edit(running, { spec: { evaluators: { profiles: ['lab'] } } })).toBe('EditIgnored')
        expect((await getRound(running))?.status).toMatchObject({ phase: 'Completed', round: 1 })
        const retraining = { federatedRoundRef: { name: 'digits' }, schedule: '0 0 29 2 *' }
        await running.client.mergePatch(edgeModels, ref(running.namespace), { spec: { retraining } })
        await until('the edit has a use', async () => (await getEditReason(running)) === 'EditForRetraining')
      }),
  },
  {
    name: 'retrain a campaign that is restored with a different spec',
    run: (cluster) =>
      withCompleted(cluster, (before) =>
        restore(before, { rounds: 2 }, (running) => waitForPhase(running, 'Training')),
      ),
  },
  {
    name: 'train a recreated campaign even if a restored hub has the completion record of the deleted one',
    run: (cluster) =>
      withCompleted(cluster, async (running) => {
        const backup = [...running.hub.completions]
        await running.client.delete(federatedRounds, ref(running.namespace))
        await waitForDeletion(running)
        for (const [key, plan] of backup) running.hub.completions.set(key, plan)
        await startCampaign(running, ONE_ROUND)
        await waitForPhase(running, 'Training')
      }),
  },
  {
    name: 'restart a running campaign after a restore, and delete pods that were restored without an owner',
    run: (cluster) =>
      withCampaign(cluster, {}, async (before) => {
        await waitForThreePods(before)
        await waitForRecord(before)
        await before.stop()
        for (const { metadata } of await listPods(before))
          await before.client.mergePatch(pods, metadata, { metadata: { ownerReferences: null } })
        await restore(before, {}, async (running) => {
          await waitForEvent(running, 'CampaignRestarted')
          const uid = (await getRound(running))?.metadata.uid
          await until('only pods of the new campaign remain', async () => {
            const owners = (await listPods(running)).map(
              ({ metadata }) => metadata.labels?.[LABELS.federatedRound],
            )
            return owners.length === 3 && owners.every((owner) => owner === uid)
          })
        })
      }),
  },
  {
    name: 'make a campaign wait while its model is being recovered',
    run: (cluster) =>
      withCampaign(cluster, ONE_ROUND, async (running) => {
        const { hub, namespace } = running
        await waitForRound(running)
        const history = HistoryState.fromPartial({ reason: 'HubDataLost', message: 'version 4 is lost' })
        hub.report(namespace, { phase: Phase.REFUSED, history })
        hub.endRound(namespace)
        await waitForPhase(running, 'Waiting')
        const ready = (await getRound(running))?.status?.conditions?.find(({ type }) => type === 'Ready')
        expect(ready?.message).toContain('HubDataLost: version 4 is lost')
        expect(hub.requireCampaign(namespace).state.publishedVersion).toBe(0)
        hub.report(namespace, { phase: Phase.READY, history: undefined })
        await waitForPhase(running, 'Completed')
      }),
  },
]
