// Trains one folder by simulation and with real processes, and checks that the results are bit-identical.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { pino } from 'pino'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { ResultRecord } from '#federation/coordinator/store/records.ts'
import { readCampaignFolder } from '#local/folder/campaign-folder.ts'
import { startModelCompiler } from '#hub/compiler/compiler.ts'
import { createClock } from '#util/clock.ts'
import { prepareSimulation } from '#simulation/prepare.ts'
import { simulate } from '#simulation/simulate.ts'
import { writeTestFolder } from '#simulation/testing/folder.ts'
import { startLocalCampaign } from '../run/local-campaign.ts'
import { waitForOutcome } from '../run/outcome.ts'
import { CLI_ENTRY } from '../testing/entry.ts'

const ROUNDS = 3

let folder: string
let root: string
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'tributary-same-'))
  root = mkdtempSync(join(tmpdir(), 'tributary-root-'))
})
afterEach(() => {
  for (const made of [folder, root]) rmSync(made, { recursive: true })
})

async function trainWithProcesses(signal: AbortSignal): Promise<Record<string, string>> {
  const clock = createClock({ now: () => Date.now(), monotonic: () => performance.now() })
  const { PATH = '', NODE_COMPILE_CACHE = '' } = process.env
  const campaign = await startLocalCampaign(await readCampaignFolder(folder), root, {
    clock,
    random: Math.random,
    log: pino({ level: 'silent' }),
    entry: CLI_ENTRY,
    fetch: () => Promise.reject(new Error('unexpected fetch')),
    program: [process.execPath, fileURLToPath(CLI_ENTRY), 'edge'],
    environment: { PATH, NODE_COMPILE_CACHE },
    userEnvironment: {},
  })
  try {
    const outcome = await waitForOutcome(campaign.caches, {
      signal,
      now: () => clock.now(),
      onPoll: () => undefined,
    })
    expect(outcome).toBe('completed')
    const digests = campaign.caches.campaigns.list().map(({ metadata: { name, uid = '' } }) => {
      const path = join(root, 'hub/campaigns', uid, 'rounds', String(ROUNDS), 'result.json')
      return [name, ResultRecord.parse(JSON.parse(readFileSync(path, 'utf8'))).parameters.digest]
    })
    return Object.fromEntries(digests) as Record<string, string>
  } finally {
    await campaign.stop()
  }
}

async function trainInSimulation(signal: AbortSignal): Promise<Record<string, string>> {
  const runs = await simulate(await prepareSimulation(folder), {
    pool: { entry: CLI_ENTRY, shardEntry: CLI_ENTRY, threads: 2 },
    startCompiler: (own) => startModelCompiler({ entry: CLI_ENTRY, folder: own }),
    log: pino({ level: 'silent' }),
    onRound: () => undefined,
    signal,
  })
  return Object.fromEntries(runs.map(({ name, rounds }) => [name, rounds.at(-1)?.parameters ?? '']))
}

it('produces the same parameter digests in a simulation as in tributary run', async ({ signal }) => {
  const common = { rounds: ROUNDS, participants: { profiles: ['gateway'] }, publish: 'Never' }
  writeTestFolder(folder, {
    rounds: {
      average: common,
      scaffold: { ...common, aggregation: { strategy: { type: 'Scaffold' } } },
      rounded: {
        ...common,
        transfer: { upload: { codec: { type: 'Int8' }, errorFeedback: true }, download: { type: 'Int4' } },
      },
    },
    data: { north: 21, south: 34 },
  })
  const digests = await trainInSimulation(signal)
  expect(new Set(Object.values(digests)).size).toBe(3)
  expect(await trainWithProcesses(signal)).toEqual(digests)
})
