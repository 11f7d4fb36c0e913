// Runs the real programs of the newest release that is no longer supported.
import { afterEach, beforeEach, expect, it } from 'vitest'

import { isOlderRelease, OLDEST_SUPPORTED_RELEASE } from '#federation/releases.ts'
import { type CampaignPlan, ModelState_Phase } from '#federation/wire/generated/tributary.ts'
import { findStablePort } from '#federation/wire/testing/stable-port.ts'

import { ensureSources, LAST_RELEASE, PRESENT, RELEASES, VERSIONS } from '../release.ts'
import { buildPlan } from '../testing/campaign.ts'
import { describeRelease } from '../testing/describe-release.ts'
import { Site } from '../testing/site.ts'

const TOO_OLD = RELEASES.findLast((release) => isOlderRelease(VERSIONS[release], OLDEST_SUPPORTED_RELEASE))!
const NAMED = expect.stringContaining(`runs release ${VERSIONS[TOO_OLD]}`) as unknown

let site: Site

async function startHub(sources: string): Promise<void> {
  await site.startHub(sources)
  await site.applyModel()
  await site.until(async () => (await site.model()).phase === ModelState_Phase.READY, 'admission')
}

/** The image of edge-a is too old. */
function planZone(round: number): CampaignPlan {
  const { tiers, ...plan } = buildPlan(round, ['edge-a', 'edge-b'])
  const participants = plan.participants.map((each) =>
    each.node === 'edge-a' ? { ...each, imageRelease: VERSIONS[TOO_OLD] } : each,
  )
  const east = tiers.filter(({ name }) => name === 'east').map((zone) => ({ ...zone, minimumUpdates: 1 }))
  return { ...plan, participants, tiers: east, round: plan.round && { ...plan.round, minimumUpdates: 1 } }
}

describeRelease('the programs of release', TOO_OLD, (released) => {
  beforeEach(async () => {
    site = await Site.open()
  })
  afterEach(async () => {
    await site.close()
  })

  it('get no work from an upgraded hub, and the agent keeps its model until it is upgraded', async () => {
    const port = await findStablePort()
    const readVersions = async (): Promise<unknown> => {
      const response = await fetch(`http://127.0.0.1:${port}/v2/models/city.traffic`)
      return ((await response.json()) as { versions?: string[] }).versions
    }
    await startHub(released())
    await site.startAgent(released(), port)
    await site.waitForAgent(1)

    await site.startHub(PRESENT)
    await site.applyModel()
    const { tiers, round, ...plan } = buildPlan(1, ['edge-a', 'edge-e'])
    const east = tiers.filter(({ name }) => name === 'east')
    await site.apply({ ...plan, tiers: east, round: undefined })
    await site.startController(released(), 'east')
    await site.startPod(released(), 'edge-e')
    await site.startPod(PRESENT, 'edge-a')
    const isConnected = async (): Promise<boolean> => {
      const { participants, tiers } = await site.campaign()
      return [...participants, ...tiers].filter(({ connected }) => connected).length === 3
    }
    await site.until(isConnected, 'the pods and the controller')
    await site.apply({ ...plan, tiers: east, round: round && { ...round, minimumUpdates: 1 } })
    const findOldPod = async () => (await site.campaign()).participants.find(({ node }) => node === 'edge-e')
    await site.until(async () => !!(await findOldPod())?.failureReason, 'the reason of the pod')
    expect(await findOldPod()).toMatchObject({ failureReason: 'ReleaseTooOld', failureMessage: NAMED })

    await site.waitForRound(1)
    expect(await site.campaign()).toMatchObject({
      current: { received: 1 },
      tiers: [{ problemReason: 'ReleaseTooOld', problemMessage: NAMED }],
    })

    await site.publish(1)
    await site.until(async () => !!(await site.model()).agents[0]?.failureReason, 'the reason of the agent')
    const reported = { version: 1, connected: true, failureReason: 'ReleaseTooOld', failureMessage: NAMED }
    expect((await site.model()).agents).toMatchObject([reported])
    expect(await readVersions()).toEqual(['1'])

    await site.startAgent(PRESENT, port)
    await site.waitForAgent(2)
    expect((await site.model()).agents).toMatchObject([{ failureReason: '' }])
  })

  it('do no work behind an edge controller of the previous release', async () => {
    const previous = await ensureSources(LAST_RELEASE)
    // A pod goes to the hub first, so the hub is upgraded only after the pod has found its controller.
    await startHub(previous)
    await site.apply(planZone(1))
    await site.startController(previous, 'east')
    await site.until(async () => !!(await site.campaign()).tiers[0]?.connected, 'the controller')
    await site.startPod(released(), 'edge-a')
    await site.startPod(previous, 'edge-b')
    await site.waitForRound(1)

    await startHub(PRESENT)
    await site.apply(planZone(2))
    await site.waitForRound(2)
    const { current, participants } = await site.campaign()
    expect(current).toMatchObject({ round: 2, received: 1, evaluations: 1 })
    expect(participants.slice(0, 2)).toMatchObject([
      { node: 'edge-a', updateAccepted: false, failureReason: 'ReleaseTooOld', failureMessage: NAMED },
      { node: 'edge-b', updateAccepted: true, failureReason: '' },
    ])
  })

  it.each(['previous', 'current'])('get no version through a fetcher of the %s release', async (which) => {
    const fetcher = which === 'current' ? PRESENT : await ensureSources(LAST_RELEASE)
    await startHub(PRESENT)
    await site.startAgentPods({ server: released(), fetcher }, await findStablePort())
    await site.waitForAgent(1)

    await site.applyModel(undefined, { agentImages: { releases: { 'edge-a': VERSIONS[TOO_OLD] } } })
    await site.apply({ ...buildPlan(1, ['edge-e']), tiers: [] })
    await site.startPod(PRESENT, 'edge-e')
    await site.waitForRound(1)
    await site.publish(1)
    await site.until(async () => !!(await site.model()).agents[0]?.failureReason, 'the reason of the agent')
    const reported = { version: 1, failureReason: 'ReleaseTooOld', failureMessage: NAMED }
    expect((await site.model()).agents).toMatchObject([reported])
  })
})
