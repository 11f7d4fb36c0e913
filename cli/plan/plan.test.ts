import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { minimalProfile } from '#crds/testing/manifests.ts'
import { EVALUATION, linearModel, REGRESSION, STATISTICS, train, writeJob } from '../testing/job-folder.ts'
import { writeTrainerCampaign } from '../testing/trainer-folder.ts'
import { planCampaigns } from './campaigns.ts'
import { formatPlans } from './format.ts'
import { CLI_PROGRAM } from '../testing/entry.ts'

/** 200 × 100 weights and 100 biases. */
const PARAMETER_BYTES = 80_400
const training = (others: object = {}) => train('MeanSquaredError', 0.1, others)

let folder: string
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'tributary-plan-'))
})
afterEach(() => rmSync(folder, { recursive: true }))

function write(rounds: Record<string, Record<string, unknown>>, link?: object): void {
  writeJob(folder, { ...REGRESSION, model: linearModel(200, 100), rounds })
  rmSync(join(folder, 'data'), { recursive: true })
  const datasets = [{ name: 'digits', hostPath: '/srv/samples.csv', labelColumns: ['label'] }]
  writeFileSync(join(folder, '0.json'), JSON.stringify(minimalProfile({ datasets, link })))
}

it('prints time, bytes, deadline and rounds a day for each codec', async () => {
  const link = { technology: 'LTE', bandwidth: '1M', uploadBandwidth: '2k', bytesPerDay: '1M' }
  write({ slow: { ...training(), completion: { deadlineSeconds: 30 } } }, link)
  const text = formatPlans(await planCampaigns(folder))
  expect(text).toContain('LTE, 1 MB/s down, 2 kB/s up, 1 MB a day\n')
  expect(text).toMatch(/^\* Float32 +Full +40 s, 24\d kB +40 s, 161 kB +40 s, 241 kB +missed +6$/m)
  expect(text).toMatch(/^ {2}Int4 +Int4 +4 s, \d+ kB +4 s, 15 kB +4 s, 95 kB +met +68$/m)
  expect(text).toContain(
    'TooSlow: uploading 80 kB at 2 kB/s takes 40 s, the deadline is 30 s; Int4 would take 4 s',
  )
})

it("follows each campaign's adapters, task, link share and zone deadline", async () => {
  write(
    {
      lora: training({ adapters: { type: 'LoRA', rank: 2 } }),
      evaluation: EVALUATION,
      statistics: STATISTICS,
      zones: {
        ...training(),
        hierarchy: { type: 'Zones' },
        completion: { deadlineSeconds: 100 },
        transfer: { linkFraction: 0.5, upload: { codec: { type: 'Int4' } } },
      },
    },
    { bandwidth: '10k', bytesPerDay: '100k' },
  )
  const plans = await planCampaigns(folder)
  const [lora, evaluation, statistics, zones] = plans
  expect(lora?.model?.parameterBytes).toBe(4 * 2 * (200 + 100))
  expect(lora?.model?.setupBytes).toBeGreaterThan(PARAMETER_BYTES)
  expect(evaluation?.profiles[0]?.codecs).toMatchObject([{ firstRound: { upBytes: 0 }, roundsPerDay: 1 }])
  expect(statistics).toMatchObject({ task: 'Statistics', profiles: [] })
  expect(zones).toMatchObject({ deadlineSeconds: 80, model: { parameterBytes: PARAMETER_BYTES } })
  const { link, codecs = [], problems } = zones?.profiles[0] ?? {}
  expect(link?.upBytesPerSecond).toBe(5000)
  expect(codecs.filter(({ configured }) => configured)).toMatchObject([
    { upload: 'Int4', download: 'Full', roundsPerDay: 0 },
  ])
  expect(problems).toMatchObject([{ reason: 'DataAllowanceTooSmall' }])
  expect(formatPlans(plans)).toContain('statistics: a Statistics task transfers no model')
})

it('gives bytes without times for a container trainer on a profile without a link', async () => {
  writeTrainerCampaign(folder, { round: { transfer: { linkFraction: 0.5 } } })
  const [plan] = await planCampaigns(folder)
  const { codecs, problems } = plan?.profiles[0] ?? {}
  expect(codecs?.[0]?.nextRound).toStrictEqual({ bytes: 8, downBytes: 4, upBytes: 4, evaluationBytes: 0 })
  expect(problems).toMatchObject([{ reason: 'LinkUnknown' }])
})

it('says so if a local file stands in for a model without a source', async () => {
  writeTrainerCampaign(folder, { model: { source: undefined } })
  expect(formatPlans(await planCampaigns(folder))).toMatch(/^EdgeModel "mean".*model\.safetensors/m)
})

it('rejects the link of a sensor with advice', async () => {
  write({ any: training() }, { technology: 'LoRaWAN' })
  await expect(planCampaigns(folder)).rejects.toThrow(/spec.link.technology.*sensors of a gateway/)
})

it('prints the other campaigns as JSON and exits with 2 if one cannot be estimated', async () => {
  write({ good: training(), bad: training({ frozenParameters: ['nothing'] }) }, { technology: 'NBIoT' })
  const run = promisify(execFile)(process.execPath, [CLI_PROGRAM, 'plan', '--json', folder])
  const { code, stdout } = (await run.catch((error: unknown) => error)) as { code?: number; stdout: string }
  expect(code).toBe(2)
  expect(JSON.parse(stdout)).toMatchObject({
    formatVersion: 1,
    campaigns: [
      { name: 'good', profiles: [{ link: { technology: 'NBIoT', upBytesPerSecond: 2500 } }] },
      { name: 'bad', error: expect.stringContaining('nothing') as string },
    ],
  })
})

it('shows the noise of a guarantee, and only the codecs that it allows', async () => {
  const guarantee = { type: 'Nodes', epsilon: 8, delta: 1e-6, maxRounds: 20, maxMetric: 10 }
  const spec = {
    ...training(),
    participants: { profiles: ['gateway'], perRound: 10 },
    completion: { deadlineSeconds: 30 },
    aggregation: { clipping: { type: 'Adaptive' } },
  }
  const rounds = {
    noisy: { ...spec, privacy: { guarantee } },
    unreachable: { ...spec, privacy: { guarantee: { ...guarantee, epsilon: 0.0001 } } },
  }
  write(rounds, { bandwidth: '2k' })
  const text = formatPlans(await planCampaigns(folder))
  expect(text).toContain('noise multiplier 3.11; learning needs at least 89 updates a round')
  expect(text).toContain('warning: the noise will drown learning')
  expect(text).toContain('privacy rules out compression')
  expect(text).not.toContain('Int4')
  expect(text).toContain('unreachable: cannot be estimated: privacy.guarantee.epsilon is 0.0001')
})
