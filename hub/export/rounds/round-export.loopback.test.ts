// Exports rounds to SeaweedFS, and reads them with DuckDB and the statements of the reference.
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pino } from 'pino'
import { Registry } from 'prom-client'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { range } from '#crds/testing/records.ts'
import { ensureCondaProgram } from '#e2e/storage/conda-program.ts'
import { queryDuckDb } from '#e2e/storage/duckdb.ts'
import { startS3Server, type TestS3Server } from '#e2e/storage/s3-server.ts'
import { CAMPAIGN } from '#federation/coordinator/testing/plans.ts'
import { createSend } from '#federation/storage/http/client.ts'
import { parseS3Variables } from '#federation/storage/s3/settings.ts'
import { call } from '../../testing/clients.ts'
import { operatorToken } from '../../testing/fakes.ts'
import { Scenario, until } from '../../testing/scenario.ts'
import { bytesContent } from '#federation/storage/content.ts'
import { openBucket } from '../open-bucket.ts'
import { getFileKey } from './layout.ts'
import { RoundExport } from './round-export.ts'
import { toLine } from './row.ts'
import { createRoundTable, type RoundTable } from './table.ts'
import { aRound, FakeCampaigns, PassClock } from './testing/campaigns.ts'

const guide = await readFile(new URL('../../../docs/reference/payloads.md', import.meta.url), 'utf8')
const [duckDbSql = '', ...otherSql] = [...guide.matchAll(/```sql\n(.*?)```/gs)].map(([, sql = '']) => sql)
const logger = pino({ level: 'silent' })

let s3: TestS3Server
beforeAll(async () => {
  await ensureCondaProgram('duckdb')
  s3 = await startS3Server()
}, 600_000)
afterAll(async () => s3.remove())

function openTable(storageUri: string, send = createSend({})): RoundTable {
  const readSettings = async () => Promise.resolve(parseS3Variables(s3.variables))
  return createRoundTable({ storageUri, readSettings, send, now: Date.now, logger })
}

/** Without `sql`, runs the guide's query. */
async function query(storageUri: string, sql?: string): Promise<Record<string, unknown>[]> {
  const [view = '', example = ''] = duckDbSql.replace('s3://warehouse/tributary', storageUri).split(';')
  return queryDuckDb(s3, `${view}; ${sql ?? example}`)
}

it('gives DuckDB one table of all campaigns, days and metrics', async () => {
  const campaigns = new FakeCampaigns()
  campaigns.log(
    'first',
    range(1, 1500).map((round) => aRound(round)),
  )
  const details = {
    metrics: { loss: 0.5, 'Recall@5': 1, broken: Number.NaN },
    spread: [{ metric: 'Recall@5', worst: 0.5, median: 0.75, best: 1 }],
    baseline: { type: 'Mean', metrics: { loss: 2 } },
  }
  campaigns.log('second', [aRound(1, details)])
  const task = { kind: { $case: 'statistics', value: { request: '{}' } } } as const
  campaigns.log('third', [aRound(1, { metrics: {} })], { namespace: '2026', modelUid: '', task })
  const clock = new PassClock()
  const directory = await mkdtemp(join(tmpdir(), 'round-export-'))
  onTestFinished(async () => rm(directory, { recursive: true }))
  const uri = 's3://models/lake'
  const models = new Map([['model', { plan: { name: 'forecast' } }]])
  const options = { directory, campaigns, models, clock, logger, registry: new Registry() }
  const running = await RoundExport.start({ ...options, table: openTable(uri) })
  await clock.waitUntilIdle()
  await running.stop()

  expect(await query(uri)).toEqual([
    { campaign: 'traffic', rounds: 1500, lowest_loss: 1 / 1500, last_round: '2026-03-02 01:00:00' },
    { campaign: 'traffic', rounds: 1, lowest_loss: 0.5, last_round: '2026-03-01 00:01:00' },
  ])
  const unknown = { baseline: null, worst: null, median: null, best: null }
  expect(await query(uri, "FROM rounds WHERE campaign_uid <> 'first' ORDER BY campaign_uid")).toMatchObject([
    {
      namespace: 'city',
      dt: '2026-03-01',
      format_version: 1,
      model: 'forecast',
      baseline_type: 'Mean',
      metrics: [
        { ...unknown, name: 'loss', value: 0.5, baseline: 2 },
        { name: 'Recall@5', value: 1, baseline: null, worst: 0.5, median: 0.75, best: 1 },
        { ...unknown, name: 'broken', value: null },
      ],
    },
    { namespace: '2026', task: 'Statistics', model: null, metrics: [] },
  ])
  const inferred = `SELECT count(*) AS n, any_value(typeof(completed_at)) AS type FROM '${uri}/campaign_rounds/**/*.jsonl'`
  expect(await queryDuckDb(s3, inferred)).toEqual([{ n: 1502, type: 'TIMESTAMP' }])
})

it('gives DuckDB one table of noised and scored rounds and of the rows of 0.3.0', async () => {
  const uri = 's3://models/mixed'
  const { signal } = new AbortController()
  const campaign = { uid: 'a', namespace: 'city', name: 'a', task: 'Training' } as const
  const old = toLine(campaign, aRound(1, { samples: 7 })).replace(/,"(metric_error|evaluators)":null/g, '')
  expect(old).not.toContain('metric_error')
  const send = createSend({})
  const settings = parseS3Variables(s3.variables)
  const bucket = openBucket('models', { settings, send, now: Date.now, logger, secretValue: '' })
  const key = `mixed/${getFileKey(campaign, aRound(1))}`
  await bucket.putObject(key, bytesContent(Buffer.from(old)), { type: 'application/x-ndjson', signal })
  const evaluators = { nodes: 1, expected: 2, samples: 50, metrics: { loss: 0.5 }, partial: true }
  await openTable(uri).append(campaign, [aRound(2, { samples: 0, metricError: 0.03, evaluators })], signal)
  expect(await query(uri, 'SELECT samples, metric_error, evaluators FROM rounds ORDER BY round')).toEqual([
    { samples: 7, metric_error: null, evaluators: null },
    {
      samples: null,
      metric_error: 0.03,
      evaluators: { ...evaluators, metrics: [{ name: 'loss', value: 0.5 }] },
    },
  ])
  const inferred = `SELECT count(*) AS n FROM '${uri}/campaign_rounds/**/*.jsonl' WHERE round > 0`
  expect(await queryDuckDb(s3, inferred)).toEqual([{ n: 2 }])
})

it("declares every column in each of the guide's tables, in order", () => {
  const line = toLine({ uid: 'a', namespace: 'a', name: 'a', task: 'Training' }, aRound(1))
  const declared = [duckDbSql, ...otherSql].map((sql) =>
    [
      ...sql
        .slice(sql.indexOf('format_version'))
        .replace(/struct[(<][^)>]*/i, 'struct')
        .matchAll(/(\w+):? '?(?:int|bigint|varchar|string|timestamp|double|struct|array)/gi),
    ].map(([, name]) => name),
  )
  const columns = Object.keys(JSON.parse(line) as object)
  expect(declared.map((names) => names.slice(0, columns.length))).toEqual([columns, columns, columns])
})

it('does not replace a file that a delayed upload has created in the meantime', async () => {
  const uri = 's3://models/race'
  const send = createSend({})
  const campaign = { uid: 'one', namespace: 'city', name: 'traffic', task: 'Training' } as const
  const { signal } = new AbortController()
  const overtaken = openTable(uri, async (url, request) => {
    if (request.method === 'PUT') await openTable(uri).append(campaign, [aRound(1)], signal)
    return send(url, request)
  })
  expect(await overtaken.append(campaign, [aRound(1), aRound(2)], signal)).toBe(1)
})

it('lets a hub train and delete a campaign while the bucket hangs, and exports it after a restart', async () => {
  const uri = 's3://models/outage'
  const send = createSend({})
  let isDown = true
  let hanging = 0
  const roundTable = openTable(uri, async (url, request) => {
    if (!isDown) return send(url, request)
    hanging += 1
    await new Promise((resolve) => request.signal.addEventListener('abort', resolve))
    throw new Error('aborted')
  })
  const scenario = await Scenario.start({ roundTable })
  onTestFinished(async () => scenario.stop())
  await scenario.modelReady()
  await scenario.publishNext()
  // The first pass after a start includes running campaigns.
  await scenario.restart()
  await until(() => hanging > 0)
  const { control } = scenario.clients
  await call(control.deleteCampaign.bind(control), { uid: CAMPAIGN }, operatorToken)
  await scenario.restart(async () => Promise.resolve(void (isDown = false)))
  const metrics = `http://127.0.0.1:${scenario.test.hub.healthPort}/metrics`
  await until(async () => (await (await fetch(metrics)).text()).includes('{outcome="exported"} 1'))
  expect(await query(uri, 'FROM rounds')).toMatchObject([
    {
      namespace: 'city',
      campaign_uid: CAMPAIGN,
      task: 'Training',
      model: 'traffic',
      round: 1,
      updates: 2,
      bytes_up: 32,
      training_loss: 0.5,
      metrics: [{ name: 'loss', value: 1 }],
    },
  ])
})
