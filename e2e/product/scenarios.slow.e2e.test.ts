// End-to-end tests on a real cluster. They check only what a user can see: objects, kubectl's output and agents' responses.
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { silentProgress } from '#build/common/progress.ts'
import { attachCluster } from '#e2e/cluster/providers.ts'
import { CANARY_ROLLOUT, DashboardSession } from '#e2e/dashboard/scenario.ts'
import { LACKS_GPU_PROVIDER } from '#training/testing/gpu.ts'
import { trainOnCamera } from './camera-scenario.ts'
import { deleteNamespace, EXAMPLE, startCampaign } from './campaign-namespace.ts'
import { waitForCompletion, waitForRollout, waitForRound } from './campaign-status.ts'
import { copyDataToNodes } from './example.ts'
import type { LabelledSample } from './example.ts'
import { trainOnSensorData } from './device-scenario.ts'
import { GPU_NODES, trainOnCpuAndGpu } from './gpu-scenario.ts'
import { edgeNodes, listObjects } from './install.ts'
import { runWithKills, deterministicSpec, runBaseline } from './kill-scenario.ts'
import { listOperatorWrites, restartEverything } from './idle.ts'
import { CLUSTER, clusterDown, clusterUp, CPU_REQUESTS, productUp } from './up.ts'
import { replaceInstallation } from './reinstall-scenario.ts'
import { loseVolumeThenObjects } from './restore-scenario.ts'
import { runLocally } from './local-run.ts'
import { servePersonalized } from './personal-scenario.ts'
import { findDataMistakes } from './preflight-scenario.ts'
import { trainWithinBudget } from './privacy-scenario.ts'
import { deleteNamespaceWithoutHub, pushToNodes } from './push-scenario.ts'
import { trainBehindSlowLink } from './slow-link-scenario.ts'
import { ALLOW_TRAINERS, loadTrainerImage } from './trainer/campaign.ts'
import { SECRET, trainInContainers } from './trainer/scenario.ts'
import { startMixedFederation } from '../sites/mixed.ts'

const MINUTE = 60_000
const VALUES = { ...ALLOW_TRAINERS, ...CPU_REQUESTS }

let cluster: Cluster
let test: LabelledSample[]
let wasUp: boolean
/** The digest of the model that a campaign without faults publishes. */
let baselineDigest: string | undefined

beforeAll(async () => {
  wasUp = (await attachCluster(CLUSTER)) !== undefined
  cluster = await clusterUp(silentProgress)
  await productUp(cluster, silentProgress, VALUES)
  await loadTrainerImage(cluster)
  test = await copyDataToNodes(cluster, EXAMPLE, 1)
}, 60 * MINUTE)

/** Runs a test in a fresh namespace, first deleting any leftovers from an interrupted run. */
async function withNamespace(
  namespace: string,
  run: (ref: { namespace: string; name: string }) => Promise<void>,
): Promise<void> {
  await deleteNamespace(cluster, namespace)
  await run({ namespace, name: EXAMPLE }).catch(async (error: unknown) => {
    // Clean up on failure too, or the running campaign would take CPU from the next test.
    await deleteNamespace(cluster, namespace).catch(() => undefined)
    throw error
  })
  await deleteNamespace(cluster, namespace)
}

// These scenarios change nothing outside their own namespace, so they share the cluster. The longest come first.
describe.concurrent('side by side', () => {
  describe('nodes with sensors and actuators', () => {
    it('train on sensor readings and drive actuators from predictions', () =>
      withNamespace('e2e-devices', async ({ namespace }) => {
        const result = await trainOnSensorData(cluster, { namespace, name: 'traffic' })
        expect(result.profile).toMatchObject({ devices: 80 })
        expect(result.round.status).toMatchObject({ roundProgress: '10/10', updatesProgress: '4/4' })
        // For comparison, training reaches 0.747 when the same data comes from files.
        expect(Number(result.round.status?.metric)).toBeGreaterThan(0.72)
        expect(result.signals).toEqual(['relief', 'normal'])
      }))

    it('train on camera frames and photographs, switch on what the camera shows, and leak no name or pixel', () =>
      withNamespace('e2e-cameras', async ({ namespace }) => {
        const { frames, photos, commands, searched, leaks } = await trainOnCamera(cluster, namespace)
        for (const { status } of [frames, photos]) {
          expect(status).toMatchObject({ modelVersion: 'v2' })
          expect(status?.history?.[0]?.updates).toBe(2)
          expect(status?.conditions?.find(({ type }) => type === 'Complete')?.reason).toBe('TargetReached')
        }
        expect(photos.status?.data?.skipped).toMatchObject({ undeclaredClass: 20, brokenFile: 2 })
        expect(commands).toEqual(['open', 'close', 'open'])
        expect(searched.toSorted()).toEqual([
          'collector logs',
          'hub volume',
          'objects',
          'system logs',
          'training logs',
        ])
        expect(leaks).toEqual([])
      }))
  })

  describe('sites', () => {
    it('pass preflight, and publish with a node the same model as three nodes do', async () => {
      await using federation = await startMixedFederation(cluster)
      const [mixed, reference] = await federation.train('wards', 'Standard')
      expect(mixed).toEqual(reference)
      const checks = { hub: { status: 'Passed' }, data: { status: 'Passed' } }
      expect(JSON.parse(await federation.cli('preflight', 'wards', '--output=json'))).toMatchObject({
        campaigns: [{ nodes: ['bare', 'clinic', 'edge-a1'].map((name) => ({ name, checks })) }],
      })
    })
  })

  describe('a container trainer', () => {
    it('trains in zones despite kills, sees only its file, leaks no text, and runs only if it is allowed', () =>
      withNamespace('e2e-trainer', async (ref) => {
        const result = await trainInContainers(cluster, ref)
        const history = result.status?.history ?? []
        expect(history.map(({ updates }) => updates)).toEqual([4, 3, 4])
        expect(history[0]?.metrics['accuracy']).toBeGreaterThan(0.6)
        expect(result.ledgerErrors).toEqual([])
        expect(result.digests).toEqual(Array(4).fill(result.publishedDigest))
        expect(result.sandbox).toEqual({
          root: false,
          readOnly: ['/', '/data/samples.csv'],
          writable: ['/scratch', '/tmp', '/trainer'],
          data: ['samples.csv'],
          variables: ['TRIBUTARY_DATA', 'TRIBUTARY_TRAINER'],
        })
        expect(result.terminationMessages).toContain(SECRET)
        expect(result.reported).toContain('TrainerExited')
        expect(result.reported).toContain('TrainerFailed')
        expect(result.reported).not.toContain(SECRET)
        expect(result.forbidden.status?.conditions?.map(({ reason }) => reason)).toContain(
          'TrainerNotAllowed',
        )
        expect(result.forbidden.pods).toEqual([])
      }))
  })

  describe('tributary preflight', () => {
    it('names the mistakes in the data of three nodes before a campaign exists, and passes the fourth', () =>
      withNamespace('e2e-preflight', async ({ namespace }) => {
        const result = await findDataMistakes(cluster, namespace)
        const failures = ['edge-a1 DataMissing', 'edge-a2 DataDenied', 'edge-b1 ColumnsMissing']
        // Only the two files that cannot be opened are not compared with the model.
        expect(result).toMatchObject({ exitCode: 1, failures, notRun: 2, pods: 0 })
      }))
  })

  describe.skipIf(LACKS_GPU_PROVIDER)('nodes with a GPU', () => {
    it('report the GPU in the status and produce the same metrics as a CPU run', ({ skip }) =>
      withNamespace('e2e-gpu', async (ref) => {
        skip(
          cluster.provider !== 'netns',
          'kind nodes have no container runtime that provides the GPU driver',
        )
        const { cpu, gpu } = await trainOnCpuAndGpu(cluster, ref)
        expect(cpu.trainedOn).toBeUndefined()
        expect(gpu.trainedOn).toMatchObject([
          { device: 'GPU', reason: 'Requested', count: 2, nodes: GPU_NODES },
        ])
        const [expected = {}, found = {}] = [cpu, gpu].map(({ history }) => history?.[0]?.metrics)
        expect(found['loss']).toBeCloseTo(expected['loss'] ?? NaN, 4)
        expect(found['accuracy']).toBe(expected['accuracy'])
      }))
  })

  describe('a personalized campaign', () => {
    it("hands each node's local parameters over to its agent", () =>
      withNamespace('e2e-personal', async (ref) => {
        const { status, outputs } = await servePersonalized(cluster, ref, test[0]?.features ?? [])
        expect(status).toEqual({ personalized: 4, global: 0 })
        expect(new Set(outputs).size).toBe(4)
      }))
  })

  describe('a campaign with secure aggregation and a guarantee', () => {
    it('trains within a PrivacyBudget, which then has no room for a second one', () =>
      withNamespace('e2e-privacy', async (ref) => {
        const { first, second, budget } = await trainWithinBudget(cluster, ref)
        expect(first).toMatchObject({ modelVersion: 'v2', history: [{ updates: 4 }, { updates: 4 }] })
        expect(second).toMatchObject({ reason: 'PrivacyBudgetExceeded', pods: 0 })
        expect(second.message).toContain('the limit is 8.5')
        expect(budget).toMatch(/^digits +digits +Nodes +(7\.\d+|8(\.0+)?) +8\.5 /m)
      }))
  })
})

// From here on, each scenario cuts off or slows down a node, or stops the hub.
describe('a campaign', () => {
  it('resumes after being suspended, stops at its target, and is watched and aborted in the dashboard', () =>
    withNamespace('e2e-until', async (ref) => {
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
      const patchSpec = (kind: string, spec: object): Promise<string> => {
        const flags = [`--namespace=${ref.namespace}`, '--type=merge', `--patch=${JSON.stringify({ spec })}`]
        return cluster.kubectl(['patch', kind, ref.name, ...flags])
      }
      await patchSpec('edgemodel', { rollout: CANARY_ROLLOUT })
      await waitForRollout(cluster, ref, 3 * MINUTE, 'v1')

      await using dashboard = await DashboardSession.open(cluster, ref)
      const { cut, result: viewer } = await dashboard.cutNode(() => dashboard.visitAsViewer())
      expect(cut).toEqual([`${edgeNodes(cluster).at(-1) ?? ''} Cut off`])
      expect(viewer.buttons).toBe(0)
      expect(viewer.otherNamespace).toContain('sees no DeviceProfile hidden')
      expect(viewer.allNamespaces).toContain('may not list and watch federatedrounds in all namespaces')
      expect(await dashboard.countCurveValues()).toBe(0)

      await patchSpec('federatedround', { suspend: false })
      const { status } = await waitForCompletion(cluster, ref, 10 * MINUTE)
      expect(status?.round).toBeLessThan(30)
      expect(status?.conditions?.find((condition) => condition.type === 'Complete')?.reason).toBe(
        'TargetReached',
      )
      await dashboard.waitForCurve(status?.round ?? Infinity)
      expect(await dashboard.abortRollout()).toContain('version 2 stops, and its nodes return to version 1')
      expect(dashboard.problems).toEqual([])
    }))
})

describe('the aggregated API', () => {
  it('brings a pushed file to every node, and blocks no namespace deletion while the hub is down', () =>
    withNamespace('e2e-push', async (ref) => {
      const { pushed, served, versions } = await pushToNodes(cluster, ref, test[0]?.features ?? [])
      expect(pushed).toContain('pushed version 1')
      expect(served).toEqual(['1', '1', '1', '1'])
      expect(versions).toMatch(/^v1 +Stable +4 +- +Push/m)
      expect(await deleteNamespaceWithoutHub(cluster, ref)).toContain('the hub is unavailable')
    }))
})

describe('a node behind a link of 2 kB/s', () => {
  it('is not asked for exact updates, kubectl describe says why, and a campaign with Int4 includes it', () =>
    withNamespace('e2e-slow-link', async ({ namespace }) => {
      const { fastNode, slowNode, exact, quantized, delays } = await trainBehindSlowLink(cluster, namespace)
      expect(exact).toMatchObject({ podNodes: [fastNode], wanted: 1 })
      const why = 'uploading 153 kB at 2 kB/s takes 76 s, the deadline is 70 s; Int4 would take 6 s'
      expect(exact.description).toMatch(
        new RegExp(`Message: +${why}\\s+Node: +${slowNode}\\s+Reason: +TooSlow`),
      )
      expect(quantized?.history).toMatchObject([{ wanted: 2, updates: 2, evaluations: 2 }])
      expect(delays).toBeGreaterThan(0)
    }))
})

describe('a campaign with random kills', () => {
  it('publishes the same model when the operator, hub, agents or training pods are killed', async () => {
    baselineDigest ??= (await runBaseline(cluster, 'e2e-calm')).digest
    const got = await runWithKills(cluster, 'e2e-storm', { seed: 7, kills: 5 })
    expect(got.killed.length).toBeGreaterThan(0)
    expect(got.digest).toBe(baselineDigest)
  })
})

describe('the commands of docs/guides/backup.md', () => {
  it('restore the volume and objects while agents keep serving the trained version', () =>
    withNamespace('e2e-restore', async (ref) => {
      const result = await loseVolumeThenObjects(cluster, ref)
      expect(result.requests).toMatchObject({ older: 0, different: 0, failed: 0, examples: [] })
      expect(result.requests.answered).toBeGreaterThan(0)
      const digests = [result.trained, result.recovered, result.restored].map(
        ({ status }) => status?.versions?.[0]?.digest,
      )
      expect(digests[0]).toMatch(/^sha256:/)
      expect(new Set(digests).size).toBe(1)
      expect(result.restored.metadata.uid).not.toBe(result.trained.metadata.uid)
      expect(result.restored.status?.history?.uid).toBe(result.trained.metadata.uid)
      expect(result.campaignReason).toBe('Restored')
    }))
})

describe('the keys', () => {
  it("outlive the operator's Deployment and an uninstall, so agents serve and the campaign completes", () =>
    withNamespace('e2e-reinstall', async (ref) => {
      const result = await replaceInstallation(cluster, ref, VALUES)
      const [first] = result.keys
      expect(first?.secrets).toHaveLength(5)
      expect(first?.trust).toContain('BEGIN PUBLIC KEY')
      expect(result.keys).toEqual([first, first, first])
      expect(result.duringUpgrade).toMatchObject({ older: 0, different: 0, failed: 0, examples: [] })
      expect(result.duringUpgrade.answered).toBeGreaterThan(0)
      expect(result.duringReinstall).toMatchObject({ older: 0, different: 0 })
      expect(result.failures.filter((failure) => /ManifestUntrusted|: 404 /.test(failure))).toEqual([])
      expect(result.updated).toBe('4/4')
    }))
})

// These tests can run concurrently. The second needs an idle cluster, and the first does not use the cluster.
describe.concurrent('after the campaigns', () => {
  beforeAll(async () => {
    baselineDigest ??= (await runBaseline(cluster, 'e2e-calm')).digest
  })

  it('`tributary run` publishes a bit-identical model from the same data without a cluster', async () => {
    expect(await runLocally(cluster, deterministicSpec(cluster))).toBe(baselineDigest)
  })

  it('the operator makes no writes on an idle cluster after all pods restart', async () => {
    await restartEverything(cluster)
    await sleep(20_000)
    const before = await listOperatorWrites(cluster)
    // Sanity check: the audit log must contain the writes of the earlier campaigns.
    expect(before.length).toBeGreaterThan(0)
    await sleep(60_000)
    expect((await listOperatorWrites(cluster)).slice(before.length)).toEqual([])
  })
})

afterAll(async () => {
  // Delete the cluster only if the tests created it.
  if (!wasUp) await clusterDown(silentProgress)
}, 10 * MINUTE)
