import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { validateCampaignPlan } from '../plan/plan.ts'
import { freeBytes, DiskSpace } from '../store/disk-space.ts'
import { campaignPlan } from '../testing/plans.ts'
import { Campaign } from './campaign.ts'
import { withDiskSpace } from './disk-reserve.ts'

const MINUTE = 60_000

let directory: string
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'tributary-shortage-'))
})
afterEach(async () => rm(directory, { recursive: true, force: true }))

it('reports DiskFull while the free space is reserved for another update', async () => {
  const campaign = await Campaign.create(join(directory, 'campaign'), validateCampaignPlan(campaignPlan()))
  let now = 0
  const space = new DiskSpace({ clock: { now: () => now }, dropPartials: () => Promise.resolve() })
  const begun = join(directory, 'a.part')
  await writeFile(begun, 'x')
  // Leave a margin, because other processes also write to this disk.
  const largeSize = Math.floor((await freeBytes(directory)) * 0.6)
  const wanted = (path: string) => ({ path, length: largeSize, offset: 0 })
  await withDiskSpace(space, campaign, wanted(begun), () => Promise.resolve())
  const second = withDiskSpace(space, campaign, wanted(join(directory, 'b', 'b.part')), () =>
    Promise.resolve(),
  )
  await expect(second).rejects.toThrow('the disk has')
  expect(await campaign.blockers.isDiskFull()).toBe(true)
  now = MINUTE
  expect(await campaign.blockers.isDiskFull()).toBe(false)
  expect(campaign.blockers.current).toBeUndefined()
})
