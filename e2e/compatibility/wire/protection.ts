// Programs that lack privacy must not run a protected campaign, even after a downgrade. Later ones must run it.
import { globSync } from 'node:fs'
import { afterEach, beforeEach, expect, it } from 'vitest'

import { serializeProtection, type Protection } from '#federation/privacy/settings.ts'
import { type CampaignPlan, ModelState_Phase } from '#federation/wire/generated/tributary.ts'

import { FIRST_RELEASE, PRESENT, type Release } from '../release.ts'
import { buildPlan, CAMPAIGN, generateSamples, type NodeName } from '../testing/campaign.ts'
import type { Program } from '../testing/program.ts'
import { describeRelease } from '../testing/describe-release.ts'
import { Site } from '../testing/site.ts'

const ZONE_NODE = 'edge-a'
const OLD_NODE = 'edge-e'
const FLAGGED_NODE = 'edge-f'

const PROTECTION: Protection = {
  clipping: { type: 'Fixed', maximumNorm: 1 },
  guarantee: {
    type: 'Nodes',
    dataset: 'traffic',
    epsilon: 8,
    delta: 1e-6,
    maxRounds: 20,
    metric: { name: 'loss', maximum: 10 },
    noiseMultiplier: 3.109375,
  },
}

let site: Site

function useNewSites(): void {
  beforeEach(async () => {
    site = await Site.open()
  })
  afterEach(async () => {
    await site.close()
  })
}

function buildProtectedPlan(nodes: readonly NodeName[]): CampaignPlan {
  const { training, tiers, ...others } = buildPlan(1, nodes)
  const transfer = JSON.stringify({ protection: PROTECTION })
  return {
    ...others,
    training: training && { ...training, personalization: undefined, transfer },
    round: others.round && { ...others.round, minimumUpdates: 1 },
    tiers: tiers.filter(({ name }) => name === 'east'),
  }
}

async function startWithFlag(sources: string, node: NodeName): Promise<Program> {
  return await site.startTraining(sources, node, {
    campaign: CAMPAIGN,
    csv: generateSamples(node),
    labelColumns: ['target', 'other'],
    args: ['--protection', serializeProtection(PROTECTION)],
  })
}

export function describeMissingProtection(release: Release): void {
  describeRelease('a protected campaign with programs of release', release, (released) => {
    useNewSites()

    it('runs on no pod, controller or hub, and continues once the hub is upgraded again', async () => {
      const plan = buildProtectedPlan([ZONE_NODE, OLD_NODE, FLAGGED_NODE])
      await site.startHub(released())
      expect((await site.campaign()).supportsProtection).toBeUndefined()
      await expect(site.apply(plan)).rejects.toThrow(/transfer.*"protection"/)

      await site.startHub(PRESENT)
      await site.applyModel()
      await site.until(async () => (await site.model()).phase === ModelState_Phase.READY, 'admission')
      await site.apply(plan)

      const flagged = await startWithFlag(released(), FLAGGED_NODE)
      await flagged.ended
      await site.until(() => flagged.log.includes("unknown option '--protection'"), 'the pod to say why')

      await site.startController(released(), 'east')
      await site.startPod(released(), OLD_NODE)
      const areRejected = async (): Promise<boolean> => {
        const { participants, tiers } = await site.campaign()
        const reasons = [
          participants.find(({ node }) => node === OLD_NODE)?.failureReason,
          tiers[0]?.problemReason,
        ]
        return reasons.every((reason) => reason === 'ProtectionNotSupported')
      }
      await site.until(areRejected, 'the hub to reject the pod and the controller')
      const open = { protection: serializeProtection(PROTECTION), current: { round: 1, received: 0 } }
      expect(await site.campaign()).toMatchObject(open)

      // To save time, only the downgrade to 0.2.0 is tested.
      if (release === FIRST_RELEASE) return

      // The controller that a downgrade replaces has persisted the plan.
      await site.startController(PRESENT, 'east')
      await site.until(
        () => globSync('zone-east/**/plan.json', { cwd: site.folder }).length > 0,
        'the upgraded controller to persist the plan',
      )
      const downgraded = await site.startController(released(), 'east')
      await site.until(
        () => /Unrecognized key.{0,8}protection/.test(downgraded.log),
        'the controller to reject its plan',
      )

      await site.killAll()
      await expect(site.startHub(released())).rejects.toThrow('the hub exited')
      await site.startHub(PRESENT)
      expect(await site.campaign()).toMatchObject(open)
    })
  })
}

export function describeProtection(release: Release): void {
  describeRelease('a protected campaign with programs of release', release, (released) => {
    useNewSites()

    it('merges the updates of an older and a newer pod, of which one uses an older controller', async () => {
      const plan = buildProtectedPlan([ZONE_NODE, OLD_NODE])
      await site.startHub(PRESENT)
      await site.applyModel()
      await site.until(async () => (await site.model()).phase === ModelState_Phase.READY, 'admission')
      await site.apply({ ...plan, round: plan.round && { ...plan.round, minimumUpdates: 2 } })
      await site.startController(released(), 'east')
      await startWithFlag(PRESENT, ZONE_NODE)
      await startWithFlag(released(), OLD_NODE)
      await site.waitForRound(1)
      const { protection, current, tiers } = await site.campaign()
      expect(protection).toBe(serializeProtection(PROTECTION))
      expect(current).toMatchObject({ received: 2, evaluations: 2 })
      expect(tiers).toMatchObject([{ name: 'east', problemReason: '' }])
    })
  })
}
