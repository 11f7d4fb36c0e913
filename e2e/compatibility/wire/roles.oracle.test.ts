// Gives the programs of 0.2.0 and 0.3.0 a weight column and a declared output. None may ignore them.
import { afterAll, beforeAll, expect, it } from 'vitest'

import { ModelState_Phase } from '#federation/wire/generated/tributary.ts'
import { findStablePort } from '#federation/wire/testing/stable-port.ts'

import { observeDataFile } from '../behaviour/observe/data.ts'
import { BEFORE_PRIVACY, PRESENT, WITH_PRIVACY } from '../release.ts'
import { buildPlan, generateSamples } from '../testing/campaign.ts'
import { describeRelease, TIMEOUT_MS } from '../testing/describe-release.ts'
import { Site } from '../testing/site.ts'

const NODE = 'edge-a'

for (const release of [BEFORE_PRIVACY, WITH_PRIVACY] as const) {
  describeRelease('sample weights with release', release, (released) => {
    it('has pods that reject a weight column', async () => {
      const outcome = await observeDataFile(released(), {
        content: 'a,w,label\n1,2,3\n',
        settings: { weightColumn: 'w' },
      })
      expect(outcome).toMatchObject({
        accepted: false,
        why: expect.stringContaining('"weightColumn"') as unknown,
      })
    })
  })
}

// Older controllers drop all statistics, which newer-features.ts tests. Older agents know no format versions.
describeRelease('sample weights and declared outputs with release', WITH_PRIVACY, (released) => {
  let site: Site
  beforeAll(async () => {
    site = await Site.open()
    await site.startHub(PRESENT)
    await site.applyModel(undefined, { data: JSON.stringify({ holds: 'Values' }) })
    await site.until(async () => (await site.model()).phase === ModelState_Phase.READY, 'admission')
  }, TIMEOUT_MS)
  afterAll(async () => await site.close())

  it('has edge controllers that relay weighted statistics', async () => {
    const { training, tiers, round, ...others } = buildPlan(1, [NODE])
    const local = training?.local && {
      ...training.local,
      evaluation: JSON.stringify({ minimumSamples: 2 }),
    }
    await site.apply({
      ...others,
      uid: site.campaignUid,
      round: round && { ...round, minimumUpdates: 1 },
      training: training && { ...training, personalization: undefined, local },
      tiers: tiers.filter(({ name }) => name === 'east'),
    })
    await site.startController(released(), 'east')
    const lines = generateSamples(NODE).split('\n')
    const csv = lines.map((line, row) => `${line},${row === 0 ? 'w' : row / 7}`).join('\n')
    const job = {
      campaign: site.campaignUid,
      labelColumns: ['target', 'other'],
      settings: { weightColumn: 'w' },
    }
    await site.startTraining(PRESENT, NODE, { ...job, csv })
    await site.waitForRound(1)
    const { current, tiers: zones } = await site.campaign()
    const relayed = { nodes: 1, notes: [expect.stringContaining('use the sample weights')] }
    expect(current?.details).toMatchObject(relayed)
    expect(zones).toMatchObject([{ problemReason: '' }])
  })

  it('has agents that reject a version with a declared output', async () => {
    await site.startAgent(released(), await findStablePort())
    const getProblems = async () => JSON.stringify((await site.model()).agents)
    await site.until(async () => (await getProblems()).includes('format version 2'), 'the agent to reject it')
    expect((await site.model()).agents).toMatchObject([{ version: 0 }])
  })
})
