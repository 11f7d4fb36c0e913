import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { readCampaignFolder } from '#local/folder/campaign-folder.ts'
import { DEVICES, EXAMPLES } from './examples.ts'
import { writeExample } from './new.ts'

let parent: string
beforeEach(() => {
  parent = mkdtempSync(join(tmpdir(), 'tributary-new-'))
})
afterEach(() => rmSync(parent, { recursive: true }))

it.each(EXAMPLES)('writes the %s example as a valid campaign folder', async (example) => {
  const folder = join(parent, example)
  await writeExample({ example, folder, devices: DEVICES, seed: 1 })
  const campaign = await readCampaignFolder(folder)
  expect([...campaign.data.keys()]).toEqual(DEVICES)
  expect(campaign.rounds).toHaveLength(1)
})

it('rejects a directory that is not empty', async () => {
  writeFileSync(join(parent, 'mine'), '')
  const request = { example: 'digits' as const, folder: parent, devices: DEVICES, seed: 1 }
  await expect(writeExample(request)).rejects.toThrow('is not empty; pass another folder')
})
