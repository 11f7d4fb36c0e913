// Runs a zoned campaign on one machine with a real hub, edge controllers and training pods over TLS. The result must
// match the same campaign without zones.
import { readdir } from 'node:fs/promises'

import { afterEach, describe, expect, it } from 'vitest'

import { relativeDistance } from '#e2e/faults/tiers/distance.ts'

import { expectClose, flatModel, runRounds, SETTINGS } from './testing/flat-model.ts'
import { LocalCampaign, NODES } from './testing/local-campaign.ts'
import { type Zone, Zones } from './testing/zones.ts'

const [A, B, C] = NODES

const cleanups: (() => Promise<void>)[] = []
afterEach(async () => {
  for (const end of cleanups.splice(0).reverse()) await end()
})

interface ZonedCampaign {
  readonly zones: Zones
  readonly east: Zone
  readonly west: Zone
}

/** Starts a campaign with two zones and waits until both controllers are connected. */
async function startZoned(
  start: (zone: Zone) => Promise<unknown> = async (zone) => await zone.start(),
  settings = SETTINGS,
): Promise<ZonedCampaign> {
  const zones = await Zones.begin(settings)
  cleanups.push(async () => await zones.end())
  const east = zones.zone('east', [A, B], { minimumUpdates: 2 })
  const west = zones.zone('west', [C])
  const { campaign } = zones
  zones.planWith(east, west)
  await campaign.apply(campaign.buildPlan(1, { round: undefined }))
  await Promise.all([start(east), start(west)])
  return { zones, east, west }
}

async function startPods(all: ZonedCampaign): Promise<void> {
  await startPod(all, A, all.east)
  await startPod(all, B, all.east)
  await startPod(all, C, all.west)
}

interface StartedPod {
  /** Resolves with the pod's exit reason, or with its error as a string. */
  readonly ended: Promise<string>
}

async function startPod(
  { zones }: ZonedCampaign,
  node: string,
  zone: Zone,
  signal?: AbortSignal,
): Promise<StartedPod> {
  const { campaign } = zones
  const endpoint = await zone.endpointFor(node)
  return { ended: campaign.startPod(node, signal ?? campaign.stop.signal, endpoint).catch(String) }
}

async function receivedBy({ zones }: ZonedCampaign, tier: string): Promise<number | undefined> {
  const { tiers } = await zones.campaign.state()
  return tiers.find(({ name }) => name === tier)?.received
}

// Each test either runs a campaign twice or kills and restarts processes.
describe('a campaign in zones', () => {
  it('produces the same model as a flat campaign, and downloads each blob only once per zone', async () => {
    const expected = await flatModel(3)
    const all = await startZoned()
    await startPods(all)
    const actual = await runRounds(all.zones.campaign, 3)
    const sent = await all.zones.sentByHub()
    expectClose(actual, expected)
    expect(sent).toBe((await all.east.cachedBytes()) + (await all.west.cachedBytes()))
    expect(await all.zones.campaign.state()).toMatchObject({
      history: [{ received: 3 }, { received: 3 }, { received: 3 }],
      tiers: [{ name: 'east', connected: true }, { name: 'west' }],
    })
  })

  it('gives the same model and blob traffic as a flat campaign when both use LoRA, Float16 uploads and Ditto', async () => {
    const settings = {
      training: { ...SETTINGS.training, adapters: { type: 'LoRA', rank: 1 } },
      strategy: { type: 'FedAvgM' },
      transfer: { upload: { codec: { type: 'Float16' } } },
      personalization: { type: 'Ditto', lambda: 1 },
    } as const
    const flat = await LocalCampaign.begin(settings)
    cleanups.push(async () => await flat.end())
    for (const node of NODES) flat.startPod(node).catch(() => undefined)
    const expected = await runRounds(flat, 2)
    const all = await startZoned(undefined, settings)
    await startPods(all)
    const actual = await runRounds(all.zones.campaign, 2)
    const start = new Float32Array((await flat.compileReference()).initialParameters.buffer)
    expect(relativeDistance(start, actual)).toBeGreaterThan(0.1)
    expect(relativeDistance(expected, actual)).toBeLessThan(2e-3)
    const sent = await all.zones.sentByHub()
    expect(sent).toBe((await all.east.cachedBytes()) + (await all.west.cachedBytes()))
  })

  it('leaves out a member with other columns after the first round', async () => {
    const editCsv = (csv: string, node: string): string => (node === B ? `other_${csv}` : csv)
    const all = await startZoned(undefined, { ...SETTINGS, editCsv })
    await startPods(all)
    const { campaign } = all.zones
    expect(await campaign.finishRound(1)).toMatchObject({ mixedRound: 1, failureReason: '' })
    await campaign.apply(campaign.buildPlan(2))
    await expect
      .poll(async () => (await campaign.state()).participants, { timeout: 30_000 })
      .toContainEqual(expect.objectContaining({ node: B, failureReason: 'DatasetMismatch' }))
  })

  it('clips updates and caps weights as a flat campaign does', async () => {
    const protection = { clipping: { type: 'Adaptive', initialNorm: 0.01 }, maxSamples: 25 } as const
    const settings = { ...SETTINGS, transfer: { protection } }
    const flat = await LocalCampaign.begin(settings)
    cleanups.push(async () => await flat.end())
    for (const node of NODES) flat.startPod(node).catch(() => undefined)
    const expected = await runRounds(flat, 2)
    const all = await startZoned(undefined, settings)
    await startPods(all)
    const actual = await runRounds(all.zones.campaign, 2)
    expect(Math.hypot(...actual.map((value, index) => value - expected[index]!))).toBeLessThan(1e-6)
    const { history, tiers } = await all.zones.campaign.state()
    expect(history[0]?.clipping).toEqual({ norm: 0.01 * Math.exp(0.25), clipped: 3, capped: 2 })
    expect(tiers.map(({ delivered }) => delivered)).toEqual([true, true])
  })

  it('leaves no state on its nodes when it is deleted mid-round', async () => {
    const all = await startZoned(async (zone) => await zone.startProcess())
    const { campaign } = all.zones
    // The zone's quorum is two, so A's update stays at the controller.
    const pods = [await startPod(all, A, all.east), await startPod(all, C, all.west)]
    await campaign.apply(campaign.buildPlan(1))
    await expect.poll(async () => await receivedBy(all, 'east')).toBe(1)
    await campaign.delete()
    for (const pod of pods) expect(await pod.ended).toBe('CampaignDeleted')
    for (const zone of [all.east, all.west]) {
      expect(await zone.exited).toBe(0)
      expect(await readdir(zone.folder)).toEqual(['lock'])
    }
  })

  it('continues when a controller is killed mid-round and restarts from its state directory', async () => {
    const expected = await flatModel(1)
    const all = await startZoned(async (zone) => await zone.startProcess())
    const { zones, east, west } = all
    const { campaign } = zones
    const introduced = await east.registration()
    await startPod(all, A, east)
    await campaign.apply(campaign.buildPlan(1))
    await expect.poll(async () => await receivedBy(all, 'east')).toBe(1)
    await east.kill()
    await east.startProcess()
    expect(await east.registration()).toEqual(introduced)
    expect(await receivedBy(all, 'east')).toBe(1)
    await startPod(all, B, east)
    await startPod(all, C, west)
    const actual = await runRounds(campaign, 1)
    expectClose(actual, expected)
    expect(await campaign.state()).toMatchObject({ history: [{ received: 3 }] })
  })

  it("counts each update once when a lost controller's pods fall back to the hub", async () => {
    const expected = await flatModel(1)
    const all = await startZoned(async (zone) => await zone.startProcess())
    const { zones, east, west } = all
    const { campaign } = zones
    await campaign.apply(campaign.buildPlan(1))
    const pods = new AbortController()
    await startPod(all, A, east, pods.signal)
    await startPod(all, C, west)
    await expect.poll(async () => await receivedBy(all, 'east')).toBe(1)
    await expect.poll(async () => (await campaign.state()).current?.received).toBe(1)
    await east.kill()
    pods.abort(new Error('the pod is stopped'))
    // Remove the zone from the plan: the controller is not replaced, so its nodes fall back to the hub.
    await campaign.apply(campaign.buildPlan(1, { tiers: [west.node] }))
    for (const node of [A, B]) {
      const token = await zones.podToken(node)
      campaign.startPod(node, campaign.stop.signal, campaign.endpoint(token)).catch(() => undefined)
    }
    const done = async () => (await campaign.state()).history[0]?.received
    await expect.poll(done).toBe(3)
    const state = await campaign.state()
    expectClose(await campaign.parameters(state.history[0]?.parametersDigest ?? ''), expected)
  })

  it('stops a controller permanently once it has been replaced', async () => {
    const { zones, east, west } = await startZoned()
    const later = { ...east.node, epoch: 2, pod: 'pod-of-east-2' }
    await zones.campaign.apply(zones.campaign.buildPlan(1, { round: undefined, tiers: [later, west.node] }))
    expect(await east.ended).toContain('another edge controller has replaced')
  })

  it('lets a controller tell its pods that the campaign is complete before the controller stops', async () => {
    const { zones, east } = await startZoned()
    const { campaign } = zones
    const over = { round: undefined, finished: true, finishedReason: 'RoundsDone' }
    const pod = campaign.startPod(A, campaign.stop.signal, await east.endpointFor(A))
    await campaign.apply(campaign.buildPlan(1, { ...over, controllersStay: true }))
    expect(await Promise.race([pod, east.ended])).toBe('RoundsDone')
    expect((await campaign.state()).tiers[0]).toMatchObject({ name: 'east', connected: true })
    await campaign.apply(campaign.buildPlan(1, over))
    expect(await east.ended).toBe('the campaign is over')
  })
})
