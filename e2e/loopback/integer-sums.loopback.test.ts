// Rounds that sum integers, on a real hub with real training pods: directly, through a zone, and under masks.
import { cpSync } from 'node:fs'
import { rename, rm } from 'node:fs/promises'
import { join } from 'node:path'

import { afterEach, describe, expect, it } from 'vitest'

import { writeIntegerUpdate } from '#edge-agent/trainer/outbox/write-update.ts'
import { createBuiltinEngine } from '#edge-agent/trainer/thread/builtin-engine.ts'
import { RoundState_Phase } from '#federation/wire/generated/tributary.ts'
import type { HubOptions } from '#hub/options.ts'
import { CrashJournal } from '#util/process/crash-journal.ts'
import { sumBy } from '#util/sum.ts'

import {
  CAMPAIGN,
  type CampaignSettings,
  type LocalCampaign,
  localRequest,
  NODES,
} from './testing/local-campaign.ts'
import { Zones } from './testing/zones.ts'

type Path = 'direct' | 'zone' | 'masks'

const [A, B] = NODES
const ROUNDS = 3
/** A directory in the hub's volume. */
const COPY = 'copied-round'
const TREES: CampaignSettings = {
  training: { loss: { type: 'MeanSquaredError' }, optimizer: { type: 'SGD' }, batchSize: 8 },
  strategy: { type: 'FedAvg' },
  trees: JSON.stringify({ depth: 2, bins: 8, minLeafRows: 5 }),
}

const started: Zones[] = []
afterEach(async () => {
  for (const zones of started.splice(0)) await zones.end()
})

/** The zone has two of the nodes, so that the hub adds a zone's sum and a direct update. */
async function start(path: Path, changes: Partial<CampaignSettings> = {}): Promise<LocalCampaign> {
  const transfer = path === 'masks' ? { protection: { maskedSums: { minMembers: 3 } } } : {}
  const zones = await Zones.begin({ ...TREES, transfer, ...changes }, { onMerge: copyRound })
  started.push(zones)
  const { campaign } = zones
  if (path === 'zone') {
    const east = zones.zone('east', [A, B], { minimumUpdates: 2 })
    zones.planWith(east)
    await campaign.apply(campaign.buildPlan(1, { round: undefined }))
    await east.start()
  }
  await zones.startPods(...NODES)
  return campaign
}

/** Runs before the round's updates are deleted. */
const copyRound: HubOptions['onMerge'] = (_campaign, { number, directory }) => {
  if (number === ROUNDS) cpSync(directory, join(directory, '../../../..', COPY), { recursive: true })
}

/** Restarts the hub from what a crash between the last commit and its result would leave. Returns the new result. */
async function repeatMerge(campaign: LocalCampaign): Promise<string | undefined> {
  const { directory } = campaign.hub
  const round = join(directory, 'campaigns', CAMPAIGN, 'rounds', String(ROUNDS))
  await campaign.hub.restart(async () => {
    await rm(round, { recursive: true })
    await rename(join(directory, COPY), round)
    await rm(join(round, 'result.json'))
  })
  const read = async () => (await campaign.state().catch(() => undefined))?.current?.parametersDigest
  await expect.poll(read).toMatch(/^sha256:/)
  return await read()
}

it('grows the same trees directly, through a zone and under masks, also if a merge is repeated', async () => {
  const results = []
  for (const path of ['direct', 'zone', 'masks'] as const) {
    const campaign = await start(path)
    for (let round = 1; round < ROUNDS; round++) await campaign.finishRound(round)
    const { current, tiers, survey, membersChangedIn } = await campaign.finishRound(ROUNDS)
    expect(tiers.map(({ delivered }) => delivered)).toEqual(path === 'zone' ? [true] : [])
    expect(current?.masking?.groups.map(({ counted }) => counted)).toEqual(path === 'masks' ? [3] : undefined)
    expect(membersChangedIn).toBeUndefined()
    const { parametersDigest, samples, metrics } = current!
    expect(await repeatMerge(campaign)).toBe(parametersDigest)
    results.push({ parametersDigest, samples, metrics, surveyed: survey?.samples })
  }
  const samples = sumBy(NODES, (node) => localRequest(node, 1).samples.count)
  expect(results[0]).toMatchObject({
    samples,
    surveyed: samples,
    metrics: { loss: expect.any(Number) as unknown },
  })
  expect(results.slice(1)).toEqual([results[0], results[0]])
})

describe('a sum that does not fit', () => {
  /** Two such updates are one more than the largest int32. */
  const createEngine: NonNullable<CampaignSettings['createEngine']> = async (options) => {
    const engine = createBuiltinEngine(
      options,
      await CrashJournal.open(join(options.workFolder, 'test'), Date.now),
    )
    return {
      train: async (job) => {
        const words = new Int32Array(job.sumLength!).fill(2 ** 30, -1)
        return { samples: 1, steps: 1, loss: 0, ...(await writeIntegerUpdate(words, job)) }
      },
      survey: engine.survey.bind(engine),
      evaluate: engine.evaluate.bind(engine),
      computeStatistics: engine.computeStatistics.bind(engine),
      close: engine.close.bind(engine),
    }
  }

  it.each([
    { path: 'direct', message: /^a sum of round 1 does not fit into 32-bit integers.*fewer nodes or rows$/ },
    { path: 'zone', message: /^zone east: a sum of round 1 does not fit/ },
    { path: 'masks', message: /^a sum of round 1 does not fit/ },
  ] as const)('fails the campaign with $path', async ({ path, message }) => {
    const campaign = await start(path, { createEngine })
    await campaign.apply(campaign.buildPlan(1))
    await expect.poll(async () => (await campaign.state()).failureReason).toBe('SumOverflow')
    const { failureMessage, current } = await campaign.state()
    expect(failureMessage).toMatch(message)
    expect(current?.phase).not.toBe(RoundState_Phase.DONE)
  })
})
