import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { parse } from 'yaml'
import { AllowedTrainer, explainNotAllowed } from '#operator/federated-round/allowed-trainers.ts'
import { writeTrainerCampaign } from '../testing/trainer-folder.ts'
import { CLI_PROGRAM } from '../testing/entry.ts'

let folder: string
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'tributary-check-'))
})
afterEach(() => rmSync(folder, { recursive: true }))

async function check(): Promise<{ warnings: string[]; chartValues: string }> {
  const { stdout } = await promisify(execFile)(process.execPath, [CLI_PROGRAM, 'check', '--json', folder])
  return JSON.parse(stdout) as { warnings: string[]; chartValues: string }
}

it('prints chart values that allow the trainer, and warns of a closed data set', async () => {
  const container = { image: 'registry.example/t:1', command: ['sh', 'a: "b"'], supplementalGroups: [44] }
  writeTrainerCampaign(folder, { container, dataset: { hostPath: '/srv/x.csv', allowTrainers: false } })
  const { warnings, chartValues } = await check()
  const { trainers } = parse(chartValues) as { trainers: { allowed: unknown[] } }
  expect(
    explainNotAllowed(AllowedTrainer.array().parse(trainers.allowed), container, 'default'),
  ).toBeUndefined()
  expect(warnings).toEqual([expect.stringContaining('set allowTrainers: true')])
})

it('warns of a model that the hub would reject', async () => {
  writeTrainerCampaign(folder)
  writeFileSync(join(folder, 'model.safetensors'), Buffer.from([0x80, 0x04, 0x95]))
  expect((await check()).warnings).toEqual([expect.stringMatching(/EdgeModel "mean": warning: .*pickle/)])
})

it('warns of an unknown data set, a missing model file and an invalid program, and still exits with 0', async () => {
  writeTrainerCampaign(folder, { round: { dataset: 'typo' } })
  rmSync(join(folder, 'model.safetensors'))
  writeFileSync(join(folder, 'tributary-run.yaml'), 'programs: [{ name: app }]')
  expect((await check()).warnings).toEqual([
    expect.stringMatching(/tributary-run.yaml: .*command/),
    expect.stringContaining('none of its profiles has data set "typo"'),
    expect.stringContaining('model file not found'),
  ])
})
