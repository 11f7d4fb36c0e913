// Programs of two releases must agree on a campaign's privacy settings.
import { afterEach, beforeEach, expect, it } from 'vitest'

import { serializeProtection, type Protection } from '#federation/privacy/settings.ts'
import { type CampaignPlan, ModelState_Phase } from '#federation/wire/generated/tributary.ts'

import { PRESENT, type Release } from '../release.ts'
import { buildPlan, CAMPAIGN, generateSamples, type NodeName } from '../testing/campaign.ts'
import type { Program } from '../testing/program.ts'
import { describeRelease } from '../testing/describe-release.ts'
import { Site } from '../testing/site.ts'

const ZONE_NODE = 'edge-a'
const OLD_NODE = 'edge-e'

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
