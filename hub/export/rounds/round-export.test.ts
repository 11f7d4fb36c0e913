import { cp, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { pino } from 'pino'
import { Registry } from 'prom-client'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { PublishTo } from '#crds/edge-model/publish-to.ts'
import { range } from '#crds/testing/records.ts'
import type { Send } from '#federation/storage/http/client.ts'
import { parseS3Variables } from '#federation/storage/s3/settings.ts'
import { PASSES_PER_FLUSH, RoundExport, type RoundExportOptions } from './round-export.ts'
import { toLine } from './row.ts'
import { createRoundTable, MAX_FILE_ROUNDS } from './table.ts'
import { aRound, FakeCampaigns, PassClock } from './testing/campaigns.ts'

const VARIABLES = {
  AWS_ACCESS_KEY_ID: 'key',
  AWS_SECRET_ACCESS_KEY: 'secret',
  AWS_ENDPOINT_URL: 'http://s3.test',
}
const TABLE = '/lake/tributary/campaign_rounds/format=v1'

/** Ignores the conditions of writes, as some servers do. */
class Bucket {
  readonly files = new Map<string, string>()
  readonly writes: string[] = []
  fault: 'none' | 'down' | 'losesResponses' | 'denies' = 'none'
  beforeWrite: (() => Promise<void>) | undefined

  readonly send: Send = async (url, { method, body }) => {
    const key = decodeURIComponent(new URL(url).pathname)
    const respond = (status: number, text = '') => ({ status, headers: {}, body: Buffer.from(text) })
    if (this.fault === 'down') throw new Error('connect ECONNREFUSED')
    if (this.fault === 'denies') return respond(403, '<Code>AccessDenied</Code>')
    if (method === 'GET') return respond(this.files.has(key) ? 200 : 404, this.files.get(key))
    await this.beforeWrite?.()
    const outgoing = new PassThrough()
    await body?.(outgoing)
    this.files.set(key, String(await buffer(outgoing.end())))
    this.writes.push(key)
    return respond(this.fault === 'losesResponses' ? 504 : 200)
  }

  listRows(uid = 'one'): { round: number; model: string | null }[] {
    const lines = [...this.files.values()].flatMap((text) => text.trimEnd().split('\n'))
    const rows = lines.map(
      (line) => JSON.parse(line) as { campaign_uid: string; round: number; model: string },
    )
    return rows.filter((row) => row.campaign_uid === uid)
  }

  listRounds(uid?: string): number[] {
    return this.listRows(uid).map(({ round }) => round)
  }
}

let directory: string
let bucket: Bucket
let campaigns: FakeCampaigns
let clock: PassClock
let registry: Registry
let logs: Record<string, unknown>[]
let running: RoundExport | undefined

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'round-export-'))
  ;[bucket, campaigns, logs] = [new Bucket(), new FakeCampaigns(), []]
})
afterEach(async () => {
  await running?.stop()
  await rm(directory, { recursive: true })
  expect(bucket.writes, 'no file is written twice').toEqual([...new Set(bucket.writes)])
})

/** Starts or restarts the export, and waits for its first pass. */
async function start(
  changes: Partial<RoundExportOptions> = {},
  storageUri = 's3://lake/tributary',
): Promise<void> {
  await running?.stop()
  ;[clock, registry] = [new PassClock(), new Registry()]
  const logger = pino({}, { write: (line) => void logs.push(JSON.parse(line) as Record<string, unknown>) })
  const readSettings = async () => Promise.resolve(parseS3Variables(VARIABLES))
  const table = createRoundTable({ storageUri, readSettings, send: bucket.send, now: Date.now, logger })
  const models = new Map([['model', { plan: { name: 'forecast' } }]])
  running = await RoundExport.start({
    directory,
    table,
    campaigns,
    models,
    clock,
    registry,
    logger,
    ...changes,
  })
  await clock.waitUntilIdle()
}

const rounds = (first: number, last: number) => range(first, last).map((round) => aRound(round))

async function readMetrics(): Promise<Record<string, number>> {
  const metrics = await registry.getMetricsAsJSON()
  const samples = metrics.flatMap(({ name, values }) =>
    values.map(({ labels, value }) => [labels['outcome'] ?? name.replace(/.*export_/, ''), value]),
  )
  return Object.fromEntries(samples) as Record<string, number>
}

it('writes every round once, in bounded files that each belong to one day', async () => {
  campaigns.log('one', rounds(1, 1500))
  await start()
  expect(bucket.listRounds()).toEqual(range(1, 1500))
  expect(bucket.writes).toHaveLength(9)
  expect(bucket.writes.slice(-2)).toEqual([
    `${TABLE}/namespace=city/dt=2026-03-01/traffic_one_0001401.jsonl`,
    `${TABLE}/namespace=city/dt=2026-03-02/traffic_one_0001440.jsonl`,
  ])
  expect(await readMetrics()).toEqual({ exported: 1500, dropped: 0, failing: 0, pending_rounds: 0 })
})

it('collects the rounds of a running campaign, and exports those of a finished one at once', async () => {
  await start()
  campaigns.log('one', rounds(1, 3))
  await clock.runPasses(PASSES_PER_FLUSH - 1)
  expect(await readMetrics()).toMatchObject({ exported: 0, pending_rounds: 3 })
  await clock.runPasses()
  campaigns.log('one', rounds(4, 5), { finished: true })
  await clock.runPasses()
  expect(bucket.listRounds()).toEqual(range(1, 5))
  expect(bucket.writes).toHaveLength(2)
})

it('neither repeats nor loses a round if the response to an upload is lost and more rounds finish', async () => {
  campaigns.log('one', rounds(1, 3))
  bucket.fault = 'losesResponses'
  await start()
  campaigns.log('one', rounds(4, 6))
  bucket.fault = 'none'
  await start()
  expect(bucket.listRounds()).toEqual(range(1, 6))
})

it.each(['restored from a backup', 'damaged'])(
  'continues after the last file if its position is %s',
  async (how) => {
    const state = join(directory, 'round-export')
    const backup = join(directory, 'backup')
    for (const last of [2, 4, 6]) {
      campaigns.log('one', rounds(last - 1, last))
      await start()
      if (last === 2) await cp(state, backup, { recursive: true })
    }
    if (how === 'damaged') await writeFile(join(state, 'one', 'position.json'), '{')
    else await cp(backup, state, { recursive: true })
    campaigns.log('one', rounds(7, 8))
    await start()
    expect(bucket.listRounds()).toEqual(range(1, 8))
  },
)

it('does not write expired files again after a restart, but starts over at another storageUri', async () => {
  campaigns.log('one', rounds(1, 3))
  await start()
  bucket.files.clear()
  await start()
  expect(bucket.listRounds()).toEqual([])
  await start({}, 's3://other')
  expect(bucket.listRounds()).toEqual(range(1, 3))
})

it('keeps the rounds of a campaign that is deleted during an outage, across a restart and a reused name', async () => {
  campaigns.log('one', rounds(1, 2))
  await start()
  bucket.fault = 'down'
  campaigns.log('one', rounds(3, 450))
  await campaigns.delete('one')
  campaigns.log('two', rounds(1, 2))
  await start({ models: new Map() })
  expect(await readMetrics()).toMatchObject({ failing: 1, pending_rounds: 450 })
  bucket.fault = 'none'
  await clock.runPasses()
  expect([bucket.listRounds('one'), bucket.listRounds('two')]).toEqual([range(1, 450), [1, 2]])
  expect(bucket.listRows().at(-1)?.model).toBe('forecast')
  expect(await readMetrics()).toEqual({ exported: 450, dropped: 0, failing: 0, pending_rounds: 0 })
  expect(await readdir(join(directory, 'round-export'))).toEqual(['two'])
})

it('exports each round once if the campaign is deleted during an upload', async () => {
  campaigns.log('one', rounds(1, 3))
  bucket.beforeWrite = async () => {
    bucket.beforeWrite = undefined
    campaigns.log('one', rounds(4, 5))
    await campaigns.delete('one')
  }
  await start()
  await clock.runPasses()
  expect(bucket.listRounds()).toEqual(range(1, 5))
})

it('exports a deleted campaign from memory if the volume accepts no writes', async () => {
  await start()
  await writeFile(join(directory, 'round-export'), 'not a directory')
  campaigns.log('one', rounds(1, 3))
  await campaigns.delete('one')
  await clock.runPasses()
  expect(bucket.listRounds()).toEqual(range(1, 3))
})

it('counts and logs the rounds that exceed the limit or that the log lacks', async () => {
  await start({ maxKeptRounds: 5 })
  campaigns.log('one', rounds(1, 8))
  campaigns.log('two', rounds(11, 12), { finished: true })
  await campaigns.delete('one')
  await clock.runPasses()
  expect([bucket.listRounds('one'), bucket.listRounds('two')]).toEqual([range(1, 5), [11, 12]])
  expect(await readMetrics()).toMatchObject({ exported: 7, dropped: 13 })
  expect(logs.filter(({ msg }) => msg === 'dropped rounds from the export')).toMatchObject([
    { rounds: 3 },
    { rounds: 10 },
  ])
})

it('logs the remedy for a failure, and slows down to one retry in five minutes', async () => {
  campaigns.log('one', rounds(1, 1))
  bucket.fault = 'denies'
  await start()
  await clock.runPasses(5)
  expect(clock.delays.map((ms) => ms / 1000)).toEqual([20, 40, 80, 160, 300, 300])
  expect(logs[0]).toMatchObject({
    msg: 'failed to export rounds; will retry',
    pendingRounds: 1,
  })
  expect(logs[0]?.['cause']).toMatch(
    /^city\/traffic: .* 403 AccessDenied: the keys in hub.roundExport.s3Secret need/,
  )
})

it('leaves a foreign file alone and still exports the other campaigns', async () => {
  const key = `${TABLE}/namespace=city/dt=2026-03-01/traffic_one_0000001.jsonl`
  bucket.files.set(key, '{}\n')
  for (const uid of ['one', 'two']) campaigns.log(uid, rounds(1, 2))
  await start()
  expect([bucket.files.get(key), bucket.listRounds('two')]).toEqual(['{}\n', [1, 2]])
  expect(logs[0]?.['cause']).toMatch(/exists, but the hub did not write it: delete it$/)
})

it('reports an unresponsive bucket after the first timeout, however many campaigns wait', async () => {
  for (const uid of range(1, 200)) campaigns.log(String(uid), rounds(1, 1))
  const failingAtAttempt: unknown[] = []
  bucket.beforeWrite = async () => {
    failingAtAttempt.push((await readMetrics())['failing'])
    throw new Error('connect ETIMEDOUT')
  }
  await start()
  expect(failingAtAttempt).toEqual([0, 1, 1])
  expect(logs).toMatchObject([{ msg: 'failed to export rounds; will retry', pendingRounds: 200 }])
  expect(logs[0]?.['cause']).toMatch(/ETIMEDOUT: check that the server runs/)
})

it('reaches a campaign that waits behind several that always fail', async () => {
  for (const uid of ['a', 'b', 'c', 'd']) {
    bucket.files.set(`${TABLE}/namespace=city/dt=2026-03-01/traffic_${uid}_0000001.jsonl`, '{}\n')
    campaigns.log(uid, rounds(1, 1))
  }
  campaigns.log('one', rounds(1, 2))
  await start()
  await clock.runPasses()
  expect(bucket.listRounds()).toEqual([1, 2])
})

it('uses a prefix that no EdgeModel can name', () => {
  const isAccepted = (path: string) => PublishTo.safeParse([{ storageUri: `s3:/${path}` }]).success
  expect([isAccepted('/lake/tributary/campaign_rounds'), isAccepted(TABLE)]).toEqual([true, false])
})

it('can read back a file of the largest rounds', () => {
  const names = range(1, 64).map((n) => String(n).padStart(63, 'm'))
  const value = -1.2345678901234567e-100
  const metrics = Object.fromEntries(names.map((name) => [name, value]))
  const spread = names.slice(0, 32).map((metric) => ({ metric, worst: value, median: value, best: value }))
  const long = 'n'.repeat(253)
  const campaign = { uid: long, namespace: long, name: long, model: long, task: 'Training' } as const
  const line = toLine(campaign, aRound(1, { metrics, spread, baseline: { type: 'Mean', metrics } }))
  expect(line.length * MAX_FILE_ROUNDS).toBeLessThan(4 * 1024 * 1024)
})
