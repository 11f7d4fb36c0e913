import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { readFolderManifests } from '#local/folder/campaign-folder.ts'
import { Random } from '#training/random.ts'
import { checkFolder } from '../../check/folder.ts'
import type { InitFlags } from '../flags.ts'
import { init } from '../init.ts'
import { chooseSteps } from './choose-steps.ts'

let dir: string
beforeEach(() => void (dir = mkdtempSync(join(tmpdir(), 'tributary-epsilon-'))))
afterEach(() => rmSync(dir, { recursive: true }))

/** Three nodes with 600 rows each. With `visits`, that many rows belong to one patient. */
async function start(flags: Partial<InitFlags>, visits?: number) {
  const random = new Random(1)
  const data = ['a', 'b', 'c'].map((node) => {
    const lines = Array.from({ length: 600 }, (_, row) => {
      const age = 20 + random.below(60)
      const sex = node === 'a' && row < (visits ?? 0) ? 'X' : random.below(2) ? 'F' : 'M'
      const cells = [age, random.below(9) ? random.below(1000) / 100 : '', sex]
      const patient = visits ? [`${node}${Math.floor(row / visits)}`] : []
      return [...patient, ...cells, age + random.below(30) > 65 ? 'ill' : 'well'].join()
    })
    const path = join(dir, `${node}.csv`)
    writeFileSync(path, `${[`${visits ? 'patient,' : ''}age,dose,sex,outcome`, ...lines].join('\n')}\n`)
    return path
  })
  const folder = join(dir, 'risk')
  const output = (await init(folder, { data, label: 'outcome', epsilon: 3, ...flags })).join('\n')
  const { rounds, models } = (await readFolderManifests(folder)).found
  return { folder, output, campaign: rounds[0]!.spec, model: models[0]!.spec }
}

it('writes a folder without findings, and says what it took from the data', async () => {
  const { folder, output, campaign, model } = await start({})
  expect((await checkFolder(folder, 0)).findings).toEqual([])
  expect(campaign.privacy?.guarantee).toMatchObject({
    type: 'Rows',
    epsilon: 3,
    rows: { samplingRate: 0.25 },
  })
  expect(model.inputs?.[0]?.columns).toMatchObject([
    { scale: { type: 'Fixed', fixed: { center: 50, width: 20 } }, missing: { fixed: { value: 50 } } },
    { scale: { type: 'Fixed' }, missing: { type: 'Fixed' } },
    { categories: ['F', 'M'], missing: { type: 'NoCategory' } },
  ])
  expect(output).toMatch(/does not protect them: .*scales.*the categories, the classes/)
  expect(readFileSync(join(folder, 'manifests/edge-model.yaml'), 'utf8')).not.toMatch(/# .*\d+ (of|rows)/)
})

it.each([
  { visits: 2, warns: false },
  { visits: 30, warns: true },
])('protects patients with $visits visits each', async ({ visits, warns }) => {
  const { output, campaign } = await start({}, visits)
  expect(campaign.privacy?.guarantee?.rows?.groupBy).toEqual(['patient'])
  expect(campaign.training?.batchSize).toBe(warns ? 5 : 68)
  expect(output).toContain('pays epsilon twice')
  expect(output).toContain('values of "sex" occur in fewer than 5 rows or groups')
  expect(output.includes('there are only 60 groups')).toBe(warns)
})

it('keeps the scales of inputs that are derived from the time', async () => {
  const lines = Array.from({ length: 1200 }, (_, row) =>
    [new Date(1.7e12 + row * 3_600_000).toISOString(), Math.floor(row / 30), Math.sin(row)].join(),
  )
  const path = join(dir, 'series.csv')
  writeFileSync(path, `time,patient,pulse\n${lines.join('\n')}\n`)
  const { model } = await start({ data: [path], nodes: 2, label: 'pulse', task: 'forecast' })
  expect(model.inputs?.[0]?.columns?.find(({ name }) => name === 'hour')).toMatchObject({
    missing: { fixed: { value: 12 } },
  })
})

it('bounds the loss of a regression', async () => {
  const { folder, campaign, output } = await start({ label: 'dose', task: 'regression' })
  expect(output).toContain('understates large errors')
  expect(campaign.privacy?.guarantee?.maxMetric).toBe(2)
  expect((await checkFolder(folder, 0)).wouldStart).toBe(true)
})

it('warns of a model that the noise would drown, and names its size first', async () => {
  const { output } = await start({ epsilon: 0.05 })
  expect(output).toMatch(
    /the noise will drown learning: the model has 10 trained parameters.*use a smaller model/,
  )
})

it.each<[Partial<InitFlags>, string]>([
  [{ model: 'trees' }, 'needs a model that learns by gradients'],
  [{ task: 'anomalies' }, 'cannot protect anomalies'],
  [{ task: 'forecast', label: 'age' }, 'name the column of the patient, vehicle or household with --group'],
  [{ epsilon: 0.0001 }, 'no amount of noise achieves this'],
])('refuses %j', async (flags, message) => {
  await expect(start(flags)).rejects.toThrow(message)
})

it.each([
  { units: [300, 500, 800, 1400, 3000], want: { delta: 1e-5, samplingRate: 0.25, batchSize: 270 } },
  { units: [2e6, 4e6], want: { delta: 1e-8, samplingRate: 0.01, batchSize: 27_000 } },
])('keeps delta far below one unit, and the batch within its limit, for $units', ({ units, want }) => {
  expect(chooseSteps({ epsilon: 1, units, pace: 'classes', inputs: 10 })).toMatchObject(want)
})
