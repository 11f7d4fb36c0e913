// Reconciler scenarios for CampaignRecords.
import { expect } from 'vitest'
import { CAMPAIGN_LABEL, COPY_OF_LABEL, KEEP_ANNOTATION } from '#crds/common/names.ts'
import { loggedRound, range } from '#crds/testing/records.ts'
import type { KubeClient } from '#operator/kube/api.ts'
import { ApiError } from '#operator/kube/errors.ts'
import { createHarness, until } from '#operator/kube/testing/harness.ts'
import type { KubeObject, ResourceType } from '#operator/kube/types.ts'
import { campaignRecords, edgeModels, federatedRounds } from '../runtime/custom-resources.ts'
import type { CampaignRecordResource } from '../runtime/custom-resources.ts'
import {
  getRound,
  ref,
  startCampaign,
  startOperator,
  waitForDeletion,
  waitForEvent,
  waitForPhase,
} from './reconciler-scenarios.ts'
import type { RunningOperator, Scenario, TestCluster } from './reconciler-scenarios.ts'
import { SkippingClock } from './skipping-clock.ts'

interface Recording extends RunningOperator {
  /** Creates the campaign, and waits until the hub has it. */
  start: (spec: Record<string, unknown>) => Promise<void>
  restart: (whileDown: () => Promise<void> | void, recordLimit?: number) => Promise<void>
  skipTime: (ms: number) => void
}

export async function withRecording(
  cluster: TestCluster,
  spec: Record<string, unknown>,
  scenario: (running: Recording) => Promise<void>,
): Promise<void> {
  const clock = new SkippingClock(createHarness().clock)
  const wrapClock = () => clock
  let operator = await startOperator(cluster, { wrapClock })
  const { hub, namespace } = operator
  const running: Recording = {
    ...operator,
    start: async (fields) => {
      await startCampaign(operator, fields)
      const uid = (await getRound(operator))?.metadata.uid ?? ''
      await until('the hub has the campaign', () => hub.campaigns.has(uid))
    },
    restart: async (whileDown, recordLimit) => {
      await operator.stop()
      await whileDown()
      operator = await startOperator(cluster, { hub, reuse: namespace, wrapClock, recordLimit })
    },
    skipTime: (ms) => clock.skip(ms),
  }
  try {
    await running.start(spec)
    await scenario(running)
  } catch (error) {
    throw new Error(`${String(error)}; the operator logged:\n${operator.errorLog()}`, { cause: error })
  } finally {
    await operator.stop()
  }
}

/** The loss is lowest in round 7. */
export function finishRounds({ hub, namespace }: RunningOperator, first: number, last: number): void {
  const rounds = range(first, last).map((round) =>
    loggedRound(round, { metrics: { loss: Math.abs(round - 7) } }),
  )
  hub.logRounds(namespace, rounds)
}

const listRecords = ({ client, namespace }: RunningOperator): Promise<CampaignRecordResource[]> =>
  client.listAll(campaignRecords, { namespace })

export async function waitForRecord(
  running: RunningOperator,
  outcome: string,
  rounds?: number,
): Promise<CampaignRecordResource> {
  let found: CampaignRecordResource | undefined
  await until(`a ${outcome} record`, async () => {
    found = (await listRecords(running)).find(
      ({ spec }) =>
        spec.outcome === outcome && (rounds === undefined || spec.roundCounts.finished === rounds),
    )
    return found !== undefined
  })
  return found!
}

/** Waits until the status and the hub's completion name the final record. */
async function waitForEnd(running: RunningOperator): Promise<string> {
  const getName = async () => (await getRound(running))?.status?.record ?? ''
  await until('status.record', async () => (await getName()) !== '')
  const name = await getName()
  const { hub, namespace } = running
  await until(
    'the completion',
    () => hub.completions.get(`${namespace}/digits`)?.completion?.includes(name) === true,
  )
  return name
}

async function deleteCampaign(running: RunningOperator): Promise<void> {
  await running.client.delete(federatedRounds, ref(running.namespace))
  await waitForDeletion(running)
}

async function forceDelete(
  { client, namespace }: RunningOperator,
  type: ResourceType<KubeObject>,
): Promise<void> {
  await client.mergePatch(type, ref(namespace), { metadata: { finalizers: null } })
  await client.delete(type, ref(namespace))
}

/** Recreates the record, as a backup tool does. */
async function restoreRecord(
  { client }: RunningOperator,
  record: CampaignRecordResource,
  keepOwner = false,
): Promise<void> {
  const { name, namespace, ownerReferences } = record.metadata
  await client.delete(campaignRecords, { namespace, name })
  await client.create(campaignRecords, {
    ...record,
    metadata: { name, namespace, ...(keepOwner && { ownerReferences }) },
  })
}

async function waitForOwner(running: RunningOperator): Promise<CampaignRecordResource[]> {
  const uid = (await running.client.get(edgeModels, ref(running.namespace)))?.metadata.uid
  const listOwners = async () =>
    (await listRecords(running)).flatMap(({ metadata }) => metadata.ownerReferences ?? [])
  await until('the model owns the record', async () =>
    (await listOwners()).some((owner) => owner.uid === uid),
  )
  expect(await listOwners()).toMatchObject([{ kind: 'EdgeModel', name: 'digits', uid }])
  return listRecords(running)
}

const waitForStatus = (running: RunningOperator, round: number): Promise<void> =>
  until(
    `round ${round} in the status`,
    async () => (await getRound(running))?.status?.history?.[0]?.round === round,
  )

function breakRecords(client: KubeClient): KubeClient {
  const failure = new ApiError({ status: 500, reason: 'InternalError', message: 'etcd is slow' })
  return {
    ...client,
    create: (type, object) =>
      type.plural === campaignRecords.plural ? Promise.reject(failure) : client.create(type, object),
    guardedBy: (guard) => breakRecords(client.guardedBy(guard)),
    withTimeout: (ms) => breakRecords(client.withTimeout(ms)),
  }
}

/** These depend on what the API server stores. */
export const RECORD_SCENARIOS: readonly Scenario[] = [
  {
    name: 'record 1,000 rounds, most of which finish while the operator is down, and keep them after the deletion',
    run: (cluster) =>
      withRecording(cluster, { rounds: 1000 }, async (running) => {
        finishRounds(running, 1, 3)
        await waitForRecord(running, 'Running', 3)
        await running.restart(() => finishRounds(running, 4, 1000))
        const name = await waitForEnd(running)
        await deleteCampaign(running)
        const [record] = await waitForOwner(running)
        expect(record).toMatchObject({
          metadata: { name },
          spec: {
            outcome: 'Completed',
            reason: 'RoundsDone',
            modelVersion: 'v2',
            campaign: { spec: { rounds: 1000 } },
            roundCounts: { finished: 1000, kept: 252, thinned: 748, missing: 0, stride: 4 },
            best: { round: 7, confusion: [{ predicted: [4, 1] }, { predicted: [0, 4] }] },
          },
        })
        const numbers = record?.spec.rounds.map(({ round }) => round) ?? []
        expect([...numbers.slice(0, 4), ...numbers.slice(-2)]).toEqual([1, 4, 7, 8, 996, 1000])
      }),
  },
  {
    name: 'keep one record across restores, whichever object comes first, and link it to the new model',
    run: (cluster) =>
      withRecording(cluster, { rounds: 30 }, async (running) => {
        finishRounds(running, 1, 15)
        const early = await waitForRecord(running, 'Running')
        finishRounds(running, 16, 30)
        const name = await waitForEnd(running)
        const final = await waitForRecord(running, 'Completed')
        const restoreOthers = async (): Promise<void> => {
          for (const type of [federatedRounds, edgeModels]) await forceDelete(running, type)
          await startCampaign(running, { rounds: 30 })
        }
        await running.restart(async () => {
          await restoreRecord(running, early)
          await restoreOthers()
        })
        await waitForEnd(running)
        await until('the old campaign is dropped', () => !running.hub.campaigns.has(final.spec.campaign.uid))
        const caughtUp = await waitForRecord(running, 'Completed')
        expect(caughtUp.spec).toMatchObject({ rounds: final.spec.rounds, campaign: final.spec.campaign })
        await running.restart(async () => {
          await running.client.delete(campaignRecords, { namespace: running.namespace, name })
          await restoreOthers()
        })
        await waitForPhase(running, 'Completed')
        await restoreRecord(running, final, true)
        expect(await waitForOwner(running)).toMatchObject([{ metadata: { name }, spec: final.spec }])
        expect((await getRound(running))?.status?.record).toBe(name)
      }),
  },
]

/** These test only the operator's decisions, so they run only against the cheaper in-memory server. */
export const RECORD_POLICY_SCENARIOS: readonly Scenario[] = [
  {
    name: 'write a running record at most every 30 s, even across a restart, and completely on deletion',
    run: (cluster) =>
      withRecording(cluster, { rounds: 100 }, async (running) => {
        finishRounds(running, 1, 2)
        const first = await waitForRecord(running, 'Running')
        finishRounds(running, 3, 4)
        await waitForStatus(running, 4)
        await running.restart(() => finishRounds(running, 5, 30))
        await waitForStatus(running, 30)
        running.skipTime(30_000)
        const second = await waitForRecord(running, 'Running', 30)
        const intervalMs = Date.parse(second.spec.updatedAt) - Date.parse(first.spec.updatedAt)
        expect(intervalMs / ((second.metadata.generation ?? 0) - 1)).toBeGreaterThanOrEqual(30_000)
        await running.restart(async () => {
          finishRounds(running, 31, 60)
          await running.client.delete(federatedRounds, ref(running.namespace))
        })
        await waitForDeletion(running)
        expect(await listRecords(running)).toMatchObject([
          { spec: { outcome: 'Deleted', roundCounts: { kept: 60, missing: 0 } } },
        ])
      }),
  },
  {
    name: 'add the last rounds to a record once the hub is back, if the campaign was deleted without it',
    run: (cluster) =>
      withRecording(cluster, { rounds: 100 }, async (running) => {
        await running.restart(() => finishRounds(running, 1, 25))
        await waitForStatus(running, 25)
        await waitForRecord(running, 'Running')
        await running.restart(async () => {
          finishRounds(running, 26, 50)
          running.hub.silent = true
          await running.client.delete(federatedRounds, ref(running.namespace))
          running.skipTime(61_000)
        })
        await waitForDeletion(running)
        await waitForRecord(running, 'Deleted', 25)
        running.hub.recover()
        expect((await waitForRecord(running, 'Deleted', 50)).spec.rounds).toHaveLength(50)
      }),
  },
  {
    name: 'complete the record of a campaign that failed and was deleted while the hub was down',
    run: (cluster) =>
      withRecording(cluster, { rounds: 100, activeDeadlineSeconds: 600 }, async (running) => {
        finishRounds(running, 1, 2)
        await waitForRecord(running, 'Running')
        finishRounds(running, 3, 40)
        await waitForStatus(running, 40)
        await running.restart(() => {
          running.hub.silent = true
          running.skipTime(700_000)
        })
        await waitForPhase(running, 'Failed')
        await running.restart(async () => {
          await running.client.delete(federatedRounds, ref(running.namespace))
          running.skipTime(61_000)
        })
        await waitForDeletion(running)
        expect((await waitForRecord(running, 'Failed')).spec.roundCounts.missing).toBe(28)
        running.hub.recover()
        await until('the hub drops the campaign', () => running.hub.campaigns.size === 0)
        expect((await waitForRecord(running, 'Failed')).spec.roundCounts).toMatchObject({
          kept: 40,
          missing: 0,
        })
      }),
  },
  {
    name: "add no rounds to a record that names another namespace's campaign",
    run: (cluster) =>
      withRecording(cluster, { rounds: 100 }, async (running) => {
        finishRounds(running, 1, 2)
        const record = await waitForRecord(running, 'Running')
        finishRounds(running, 3, 40)
        const namespace = `${running.namespace}-copy`
        await running.client.create(campaignRecords, {
          ...record,
          metadata: { name: record.metadata.name, namespace },
        })
        const copy = await waitForRecord({ ...running, namespace }, 'Deleted')
        expect(copy.spec.rounds).toEqual(record.spec.rounds)
      }),
  },
  {
    name: 'prune a record without rounds before an older one with rounds, and never an annotated one',
    run: (cluster) =>
      withRecording(cluster, { rounds: 2 }, async (running) => {
        const { client, namespace } = running
        finishRounds(running, 1, 2)
        const name = await waitForEnd(running)
        const record = await waitForRecord(running, 'Completed')
        const later = { ...record, spec: { ...record.spec, rounds: [], endedAt: '2999-01-01T00:00:00Z' } }
        const annotations = { [KEEP_ANNOTATION]: 'true' }
        await running.restart(async () => {
          await client.create(campaignRecords, { ...later, metadata: { name: 'empty', namespace } })
          await client.create(campaignRecords, {
            ...later,
            metadata: { name: 'kept', namespace, annotations },
          })
        }, 1)
        await waitForEvent(running, 'RecordPruned')
        expect((await listRecords(running)).map(({ metadata }) => metadata.name).sort()).toEqual([
          name,
          'kept',
        ])
      }),
  },
  {
    name: 'finish a deletion although the record cannot be written',
    run: (cluster) =>
      withRecording({ ...cluster, client: breakRecords(cluster.client) }, { rounds: 9 }, async (running) => {
        finishRounds(running, 1, 2)
        await waitForEvent(running, 'RecordNotWritten')
        await running.client.delete(federatedRounds, ref(running.namespace))
        await waitForEvent(running, 'ActionFailed')
        running.skipTime(21_000)
        await waitForDeletion(running)
        expect(await listRecords(running)).toEqual([])
      }),
  },
  {
    name: 'give a reused name a second record, prune the oldest ended one, and never bring back a deleted one',
    run: (cluster) =>
      withRecording(cluster, { rounds: 1 }, async (running) => {
        const { client, namespace } = running
        finishRounds(running, 1, 1)
        await waitForEnd(running)
        await deleteCampaign(running)
        await running.restart(() => running.skipTime(2000), 1)
        await running.start({ rounds: 2 })
        finishRounds(running, 1, 1)
        await waitForRecord(running, 'Running')
        expect(await listRecords(running)).toHaveLength(2)
        finishRounds(running, 2, 2)
        const name = await waitForEnd(running)
        await waitForEvent(running, 'RecordPruned')
        expect(await listRecords(running)).toMatchObject([{ metadata: { name } }])
        await running.restart(() => client.delete(campaignRecords, { namespace, name }).then(() => undefined))
        await deleteCampaign(running)
        expect(await listRecords(running)).toEqual([])
      }),
  },
  {
    name: 'end the record of a campaign that a restore restarts, and start another',
    run: (cluster) =>
      withRecording(cluster, { rounds: 30 }, async (running) => {
        finishRounds(running, 1, 4)
        await waitForRecord(running, 'Running')
        await running.restart(async () => {
          finishRounds(running, 5, 20)
          const { status } = (await getRound(running))!
          await forceDelete(running, federatedRounds)
          await startCampaign(running, { rounds: 30 })
          const { apiVersion, kind } = federatedRounds
          await running.client.applyStatus(federatedRounds, {
            apiVersion,
            kind,
            metadata: ref(running.namespace),
            status,
          })
        })
        const ended = await waitForRecord(running, 'Deleted', 20)
        await until('the old campaign is dropped', () => !running.hub.campaigns.has(ended.spec.campaign.uid))
        await running.start({ rounds: 30 })
        finishRounds(running, 1, 2)
        await waitForRecord(running, 'Running', 2)
        expect(await listRecords(running)).toHaveLength(2)
      }),
  },
  {
    name: 'record what is left of a campaign that ended before records existed, and count the gap',
    run: (cluster) =>
      withRecording(cluster, { rounds: 25 }, async (running) => {
        const { client, hub, namespace } = running
        finishRounds(running, 1, 25)
        const name = await waitForEnd(running)
        await running.restart(async () => {
          const campaign = hub.requireCampaign(namespace)
          campaign.state = { ...campaign.state, best: undefined, bestBy: undefined }
          hub.roundLogs.clear()
          await client.delete(campaignRecords, { namespace, name })
          const { phase, history, conditions, modelVersion } = (await getRound(running))?.status ?? {}
          const { apiVersion, kind } = federatedRounds
          const status = { phase, history, conditions, modelVersion }
          await client.applyStatus(federatedRounds, { apiVersion, kind, metadata: ref(namespace), status })
        })
        expect((await waitForRecord(running, 'Completed')).spec).toMatchObject({
          modelVersion: 'v2',
          best: { round: 16 },
          roundCounts: { finished: 25, kept: 10, thinned: 0, missing: 15 },
        })
      }),
  },
  {
    name: 'record a retraining campaign, and leave no record behind when it is deleted with its model',
    run: (cluster) =>
      withRecording(cluster, { rounds: 9 }, async (running) => {
        const { client, namespace } = running
        const labels = { [COPY_OF_LABEL]: 'original' }
        await client.mergePatch(federatedRounds, ref(namespace), { metadata: { labels } })
        finishRounds(running, 1, 2)
        const { metadata, spec } = await waitForRecord(running, 'Running')
        // A backup skips objects with the label of a copy.
        expect([spec.campaign.copyOf, metadata.labels]).toEqual(['original', { [CAMPAIGN_LABEL]: 'digits' }])
        await running.restart(async () => {
          await client.delete(edgeModels, ref(namespace))
          await client.delete(campaignRecords, { namespace, name: metadata.name })
          await client.delete(federatedRounds, ref(namespace))
        })
        await waitForDeletion(running)
        expect(await listRecords(running)).toEqual([])
      }),
  },
]
