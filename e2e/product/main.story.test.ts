// End-to-end tests on a real cluster. They check only what a user can see: kubectl output and agent responses.
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { silentProgress } from '#e2e/cluster/progress.ts'
import { attachCluster } from '#e2e/cluster/providers.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { LACKS_GPU_PROVIDER } from '#training/testing/gpu.ts'
import { deleteNamespace, EXAMPLE, startCampaign } from './campaign-namespace.ts'
import { waitForCompletion, waitForRollout, waitForRound } from './campaign.ts'
import { placeData } from './example.ts'
import type { LabelledSample } from './example.ts'
import { predictClasses } from './inference.ts'
import { learnFromDevices } from './device-stories.ts'
import { onCpuAndGpu } from './gpu-stories.ts'
import { edgeNodes, listObjects } from './install.ts'
import { disturbed, everyUpdateCounts, undisturbed } from './disturbed-campaigns.ts'
import { operatorWrites, restartEverything } from './idle.ts'
import { CLUSTER, clusterDown, clusterUp, productUp } from './up.ts'
import { loseVolumeThenObjects } from './restore-stories.ts'
import { publishedOnOneMachine } from './same-on-one-machine.ts'
import { joinZone } from './zone-link.ts'
import { controllerNodeLost, zoneCutOff } from './zone-stories.ts'

const MINUTE = 60_000

let cluster: Cluster
let test: LabelledSample[]
let wasUp: boolean
/** The digest published by the first test's campaign, which runs without faults. */
let inPeace: string | undefined

beforeAll(async () => {
  const left = await attachCluster(CLUSTER)
  wasUp = left !== undefined
  // A killed test run may have left a zone partitioned, which would block cluster startup.
  if (left) await joinZone(left, 'zone-b').catch(() => undefined)
  cluster = await clusterUp(silentProgress)
  await productUp(cluster, silentProgress)
  test = await placeData(cluster, EXAMPLE, 1)
}, 60 * MINUTE)

/** Runs a test in a fresh namespace, first deleting any leftovers from an interrupted run. */
async function story(
  namespace: string,
  tell: (ref: { namespace: string; name: string }) => Promise<void>,
): Promise<void> {
  await deleteNamespace(cluster, namespace)
  await tell({ namespace, name: EXAMPLE }).catch(async (error: unknown) => {
    // Clean up on failure too, or the running campaign would take CPU from the next test.
    await deleteNamespace(cluster, namespace).catch(() => undefined)
    throw error
  })
  await deleteNamespace(cluster, namespace)
}

describe('a campaign', () => {
  it('trains from manifests, serves predictions on every edge node and deletes cleanly', () =>
    story('story-main', async (ref) => {
      await startCampaign(cluster, ref.namespace, everyUpdateCounts(cluster))
      const round = await waitForCompletion(cluster, ref, 10 * MINUTE)
      expect(round.status).toMatchObject({ roundProgress: '4/4', modelVersion: 'v2', baseVersion: 1 })
      expect(round.status?.history?.map((entry) => entry.round)).toEqual([4, 3, 2, 1])
      const accuracies = round.status?.history?.map((entry) => entry.metrics['accuracy'] ?? 0) ?? []
      expect(accuracies[0]).toBeGreaterThan(0.85)
      const model = await waitForRollout(cluster, ref, 3 * MINUTE, 'v2')
      expect(model.status?.updated).toBe('4/4')
      inPeace = model.status?.versions?.[0]?.digest
      const questions = test.slice(0, 200)
      for (const node of edgeNodes(cluster)) {
        const answer = await predictClasses(
          cluster,
          node,
          `${ref.namespace}.${ref.name}`,
          questions.map((sample) => sample.features),
        )
        expect(answer.modelVersion).toBe('2')
        const right = answer.classes.filter((label, index) => label === questions[index]?.label).length
        expect(right / questions.length).toBeGreaterThan(0.85)
      }
      const shown = await cluster.kubectl([
        'describe',
        'federatedround',
        ref.name,
        `--namespace=${ref.namespace}`,
      ])
      for (const event of ['RoundStarted', 'RoundDone', 'VersionPublished', 'RoundsDone'])
        expect(shown).toContain(event)
      await waitFor({ what: 'the training pods to be deleted', timeoutMs: MINUTE }, async () =>
        (await listObjects(cluster, 'pods', `--namespace=${ref.namespace}`)).length === 0 ? true : undefined,
      )
      await cluster.kubectl([
        'delete',
        'federatedround,edgemodel,deviceprofile',
        '--all',
        `--namespace=${ref.namespace}`,
        '--timeout=60s',
      ])
    }))

  it('resumes after being suspended and stops when it reaches its target', () =>
    story('story-until', async (ref) => {
      await startCampaign(cluster, ref.namespace, {
        rounds: 30,
        suspend: true,
        until: { metric: 'accuracy', atLeast: 0.8 },
        // Nodes rebuild the parameters from quantized deltas. Training must still reach the target.
        transfer: { download: { type: 'Int4' } },
      })
      await waitForRound(cluster, ref, {
        what: 'Suspended',
        timeoutMs: 2 * MINUTE,
        when: (status) => status.phase === 'Suspended',
      })
      expect(await listObjects(cluster, 'pods', `--namespace=${ref.namespace}`)).toEqual([])
      await cluster.kubectl([
        'patch',
        'federatedround',
        ref.name,
        `--namespace=${ref.namespace}`,
        '--type=merge',
        '--patch={"spec":{"suspend":false}}',
      ])
      const { status } = await waitForCompletion(cluster, ref, 10 * MINUTE)
      expect(status?.round).toBeLessThan(30)
      expect(status?.conditions?.find((condition) => condition.type === 'Complete')?.reason).toBe(
        'TargetReached',
      )
    }))
})

describe.skipIf(LACKS_GPU_PROVIDER)('nodes with a GPU', () => {
  it('produce the same metrics as on the CPU and report the GPU in the status', ({ skip }) =>
    story('story-gpu', async (ref) => {
      skip(cluster.provider !== 'netns', 'kind nodes have no container runtime that provides the GPU driver')
      const { cpu, gpu } = await onCpuAndGpu(cluster, ref)
      expect(cpu.trainedOn).toBeUndefined()
      expect(gpu.trainedOn).toMatchObject([
        { device: 'GPU', reason: 'Requested', count: 4, nodes: edgeNodes(cluster).toSorted() },
      ])
      const [expected = {}, found = {}] = [cpu, gpu].map(({ history }) => history?.[0]?.metrics)
      expect(found['loss']).toBeCloseTo(expected['loss'] ?? NaN, 4)
      expect(found['accuracy']).toBe(expected['accuracy'])
    }))
})

describe('nodes with sensors and actuators', () => {
  it('train on sensor readings and drive actuators from predictions', () =>
    story('story-devices', async ({ namespace }) => {
      const seen = await learnFromDevices(cluster, { namespace, name: 'traffic' })
      expect(seen.profile).toMatchObject({ devices: 80 })
      expect(seen.round.status).toMatchObject({ roundProgress: '10/10', updatesProgress: '4/4' })
      // Training on the same data from files reaches 0.747.
      expect(Number(seen.round.status?.metric)).toBeGreaterThan(0.72)
      expect(seen.signals).toEqual(['relief', 'normal'])
    }))
})

describe('a campaign in zones', () => {
  it("replaces a controller whose node is lost, keeps that node's agent serving and counts no update twice", () =>
    story('story-controller', async (ref) => {
      const seen = await controllerNodeLost(cluster, ref, 'zone-a')
      expect(seen.without).toMatchObject({ updates: 3 })
      expect(seen.serving).toBe(true)
      expect(seen.after.epoch).toBeGreaterThan(seen.before.epoch)
      expect(seen.after.node).not.toBe(seen.before.node)
      expect(seen.again).toMatchObject({ updates: 4, wanted: 4 })
      expect(seen.surplus).toBe(0)
      expect(seen.described).toContain('ControllerReplaced')
    }))

  it('continues without a partitioned zone, keeps its agents serving and counts its updates later', () =>
    story('story-zone', async (ref) => {
      const seen = await zoneCutOff(cluster, ref, 'zone-b')
      // Do not check `wanted`: if the other zone misses the deadline, the second attempt uses only Ready nodes.
      expect(seen.missed.updates).toBe(2)
      expect(seen.late).toEqual({ counted: 2, dropped: 0 })
      expect(seen.served.failures).toEqual([])
      expect(seen.served.asked).toBeGreaterThan(0)
    }))
})

describe('a campaign with random kills', () => {
  it('publishes the same model when the operator, hub, agents or training pods are killed', async () => {
    const want = inPeace ?? (await undisturbed(cluster, 'story-calm')).digest
    const got = await disturbed(cluster, 'story-storm', { seed: 7, kills: 5 })
    expect(got.killed.length).toBeGreaterThan(0)
    expect(got.digest).toBe(want)
  })
})

describe('the commands of docs/backup.md', () => {
  it('restore the volume and objects while every request is served by the trained version', () =>
    story('story-restore', async (ref) => {
      const seen = await loseVolumeThenObjects(cluster, ref)
      expect(seen.requests).toMatchObject({ older: 0, different: 0, failed: 0, examples: [] })
      expect(seen.requests.answered).toBeGreaterThan(0)
      const digests = [seen.trained, seen.recovered, seen.restored].map(
        ({ status }) => status?.versions?.[0]?.digest,
      )
      expect(digests[0]).toMatch(/^sha256:/)
      expect(new Set(digests).size).toBe(1)
      expect(seen.restored.metadata.uid).not.toBe(seen.trained.metadata.uid)
      expect(seen.restored.status?.history?.uid).toBe(seen.trained.metadata.uid)
      expect(seen.campaignReason).toBe('Restored')
    }))
})

// These tests can run concurrently: the first does not use the cluster, and the second needs it idle.
describe.concurrent('after the campaigns', () => {
  beforeAll(async () => {
    inPeace ??= (await undisturbed(cluster, 'story-calm')).digest
  })

  it('`tributary run` publishes a bit-identical model from the same data without a cluster', async () => {
    expect(await publishedOnOneMachine(cluster, everyUpdateCounts(cluster))).toBe(inPeace)
  })

  it('the operator makes no writes on an idle cluster after all pods restart', async () => {
    await restartEverything(cluster)
    await sleep(20_000)
    const before = await operatorWrites(cluster)
    // Sanity check: the audit log must contain the writes of the earlier campaigns.
    expect(before.length).toBeGreaterThan(0)
    await sleep(60_000)
    expect((await operatorWrites(cluster)).slice(before.length)).toEqual([])
  })
})

afterAll(async () => {
  // Reconnect all nodes, so that a failed run does not break the next one.
  for (const node of edgeNodes(cluster)) await cluster.joinNode(node)
  await joinZone(cluster, 'zone-b')
  // Delete the cluster only if the tests created it.
  if (!wasUp) await clusterDown(silentProgress)
}, 10 * MINUTE)
