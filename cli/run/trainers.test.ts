import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { readCampaignFolder } from '#local/folder/campaign-folder.ts'
import { prepareSimulation } from '#simulation/prepare.ts'
import { planInspection } from '../data/plan.ts'
import { writeTrainerCampaign } from '../testing/trainer-folder.ts'
import { runFolder } from './run.ts'
import { validateTrainers } from './trainers.ts'

let folder: string
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'tributary-test-'))
})
afterEach(() => rmSync(folder, { recursive: true }))

it.each([
  [{ container: { command: undefined } }, /container\.command is not set.*set it, such as/],
  [{ dataset: { hostPath: '/srv/x.csv', allowTrainers: false } }, /"numbers" .*set allowTrainers: true/],
])('rejects %j even with --allow-trainer', async (overrides, message) => {
  writeTrainerCampaign(folder, overrides)
  expect(validateTrainers(await readCampaignFolder(folder), true)).toMatchObject([
    { message: expect.stringMatching(message) as string },
  ])
})

it('is the command to which simulate and data inspect refer', async () => {
  writeTrainerCampaign(folder)
  await expect(prepareSimulation(folder)).rejects.toThrow(/cannot be simulated.*run --allow-trainer/)
  await expect(planInspection(folder)).rejects.toThrow(/is not inspected.*run --allow-trainer/)
})

it('says first that a safetensors model needs spec.trainer', async () => {
  const training = { loss: { type: 'MeanSquaredError' }, optimizer: { type: 'SGD', learningRate: 0.1 } }
  writeTrainerCampaign(folder, { round: { trainer: undefined, training } })
  await expect(runFolder({ folder, runtime: {} } as never)).rejects.toThrow(
    /^\S+ FederatedRound "mean": .*set spec\.trainer/,
  )
})
