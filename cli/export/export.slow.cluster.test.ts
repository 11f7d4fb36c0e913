// Exports to a real MLflow server: first with the command and a real API server, then in this process, with faults.
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { buildRecord } from '#crds/campaign-record/build.ts'
import type { CampaignRecordSpec } from '#crds/campaign-record/campaign-record.ts'
import { createKubectl } from '#crds/testing/cluster.ts'
import { containerRound, minimalRound } from '#crds/testing/manifests.ts'
import { endedWith, FIRST_ROUND_MS, loggedRound, range, recordedCampaign } from '#crds/testing/records.ts'
import { createCampaignStatus } from '#dashboard/server/testing/objects.ts'
import { shareApiServer } from '#crds/testing/shared-api-server.ts'
import type { ApiServer } from '#e2e/cluster/api-server.ts'
import { startMlflowServer, type TestMlflowServer } from '#e2e/mlflow/server.ts'
import { findCommand, listMissingLines } from '#e2e/tutorial/guide.ts'
import { createSend, type Send } from '#federation/storage/http/client.ts'
import { saveRun } from '#local/runs/store.ts'
import { keptRun, VERDICT } from '#local/testing/kept-runs.ts'
import { ProcessGroup } from '../testing/process-group.ts'
import { readConnection } from './mlflow/connection.ts'
import { exportRecords } from './mlflow/export-records.ts'
import { createCall } from './mlflow/transport.ts'
import { CLI_PROGRAM } from '../testing/entry.ts'

const COMPLETED = endedWith('Complete', 'RoundsDone')

let mlflow: TestMlflowServer
beforeAll(async () => {
  mlflow = await startMlflowServer()
}, 900_000)
afterAll(async () => mlflow.remove())

function aRecord(rounds: number, status = COMPLETED, manifest = minimalRound()): CampaignRecordSpec {
  const logged = range(1, rounds).map((round) => loggedRound(round))
  return buildRecord(recordedCampaign(status, manifest), { nowMs: FIRST_ROUND_MS, rounds: logged })
}

interface RawRun {
  info: { run_id: string; experiment_id: string; run_name: string; status: string }
  data: Partial<Record<'params' | 'tags' | 'metrics', { key: string; value: unknown }[]>>
}

async function listRuns(experiment: string) {
  const route = `experiments/get-by-name?experiment_name=${encodeURIComponent(experiment)}`
  const found = await mlflow.call<{ experiment: { experiment_id: string } }>(route)
  const search = { experiment_ids: [found.experiment.experiment_id], order_by: ['attributes.run_name'] }
  const { runs = [] } = await mlflow.call<{ runs?: RawRun[] }>('runs/search', search)
  return runs.map(({ info, data }) => {
    const read = (field: keyof RawRun['data']) =>
      Object.fromEntries((data[field] ?? []).map(({ key, value }) => [key, value]))
    return { ...info, params: read('params'), tags: read('tags'), metrics: read('metrics') }
  })
}

async function readHistory(experiment: string, key: string): Promise<{ step: number }[]> {
  const [run] = await listRuns(experiment)
  const route = `metrics/get-history?run_id=${run?.run_id ?? ''}&metric_key=${key}`
  return (await mlflow.call<{ metrics: { step: number }[] }>(route)).metrics
}

it("exports a folder's kept run without a cluster", async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'tributary-test-'))
  await saveRun(folder.path, keptRun([2, 1], { verdict: VERDICT }))
  const tool = new ProcessGroup(
    [CLI_PROGRAM, 'export', `--mlflow=${mlflow.url}`, '--folder=.', '--experiment=kept'],
    folder.path,
  )
  expect(await tool.ended, tool.errors).toBe(0)
  expect(tool.output).toMatch(/^default\/churn@1: created run/)
  expect(await listRuns('kept')).toMatchObject([{ metrics: { loss: 1, '_verdict/alone': 0.82 } }])
})

describe('the command', () => {
  let server: ApiServer
  const toManifest = (name: string, namespace: string, spec: CampaignRecordSpec) => {
    return { ...minimalRound(), kind: 'CampaignRecord', metadata: { name: `${name}-1`, namespace }, spec }
  }
  const items = range(0, 10).map((n) => {
    const name = `c${n}`
    const status = [{}, endedWith('Failed', 'DeadlineExceeded')][n] ?? COMPLETED
    const initial = { evaluations: 3, metrics: { loss: 2 } }
    const spec = aRecord(3, { ...status, initial }, minimalRound({ rounds: 3 + n }, name))
    return toManifest(name, n < 10 ? 'default' : 'kube-public', spec)
  })
  const records = { apiVersion: 'v1', kind: 'List', items }

  beforeAll(async () => {
    server = await shareApiServer()
    await createKubectl(server)(['create', '--filename=-'], {
      ...records,
      items: [...items, minimalRound({}, 'new')],
    })
  }, 300_000)
  afterAll(async () => server.stop())

  async function run(...args: string[]) {
    const flags = [`--mlflow=${mlflow.url}/`, `--kubeconfig=${server.kubeconfig}`]
    const tool = new ProcessGroup([CLI_PROGRAM, 'export', ...flags, ...args], '/')
    return { status: await tool.ended, output: tool.output, errors: tool.errors }
  }

  it('writes ten campaigns as ten runs, with the command of the monitoring guide', async () => {
    const { command, shown } = findCommand('monitoring', 'tributary export')
    const { status, output, errors } = await run(
      ...command
        .replace(/https:\S+/, mlflow.url)
        .split(' ')
        .slice(2),
    )
    expect(listMissingLines(shown, output.replace('c0@uid1', 'traffic@1'))).toEqual([])
    expect({ status, errors }).toEqual({
      status: 0,
      errors:
        'note: skipping 1 campaign without a CampaignRecord, which appears after round 1: default/new\n',
    })
    expect(output).toMatch(/^default\/c0@uid1: created run \w{32}: 3 rounds, \d+ new values\n/)
    expect(output).toContain(
      `10 created, 0 updated, 0 unchanged, 0 skipped\ntributary/default: ${mlflow.url}/#/`,
    )
    const runs = await listRuns('tributary/default')
    expect(runs.map(({ run_name: name }) => name)).toEqual(range(0, 9).map((n) => `c${n}`))
    expect(runs.slice(0, 3)).toMatchObject([
      { status: 'RUNNING' },
      { status: 'FAILED', tags: { 'tributary.reason': 'DeadlineExceeded' } },
      {
        status: 'FINISHED',
        start_time: FIRST_ROUND_MS,
        end_time: Date.parse('2026-01-02T00:00:00Z'),
        params: {
          rounds: '5',
          'training.loss.type': 'SoftmaxCrossEntropy',
          'participants.profiles': '["gateway"]',
        },
        tags: { 'tributary.namespace': 'default', 'tributary.model': 'digits', 'tributary.best.round': '3' },
        metrics: { accuracy: 0.9, '_best/loss': 0.333333, '_round/updates': 3, '_total/bytesUp': 300 },
      },
    ])
    expect(await readHistory('tributary/default', 'loss')).toEqual(
      [2, 1, 0.5, 0.333333].map((value, step) => ({
        key: 'loss',
        value,
        step,
        timestamp: FIRST_ROUND_MS + step * 10_000,
      })),
    )
  })

  it('adds only the other namespace with -A, although every record was restored under a new UID', async () => {
    const before = await listRuns('tributary/default')
    await createKubectl(server)(['replace', '--force', '--filename=-'], records)
    expect((await run('-A')).output).toContain('1 created, 0 updated, 10 unchanged, 0 skipped')
    expect(await listRuns('tributary/default')).toEqual(before)
    expect(await listRuns('tributary/kube-public')).toMatchObject([{ run_name: 'c10' }])
  })

  it('exports named campaigns, and fails with the remedy once the experiment is deleted', async () => {
    const experiment = `Bob's "best" & #1 %_`
    const args = ['--experiment', experiment, 'c3', 'kube-public/c10']
    expect((await run(...args)).status).toBe(0)
    const runs = await listRuns(experiment)
    expect(runs).toMatchObject([{ run_name: 'c10' }, { run_name: 'c3' }])
    await mlflow.call('experiments/delete', { experiment_id: runs[0]?.experiment_id })
    const { status, output, errors } = await run(...args)
    expect({ status, errors }).toEqual({
      status: 1,
      errors: 'tributary: failed to export 2 of 2 campaigns\n',
    })
    expect(output).toContain('is deleted in MLflow: run "mlflow experiments restore --experiment-id ')
  })

  it('fails if a campaign has rounds but no record', async () => {
    const kubectl = createKubectl(server)
    const namespace = '--namespace=kube-system'
    await kubectl(['create', namespace, '--filename=-'], { ...minimalRound(), metadata: { name: 'lost' } })
    const patch = `--patch=${JSON.stringify({ status: createCampaignStatus(3) })}`
    await kubectl(['patch', 'federatedround/lost', namespace, '--subresource=status', '--type=merge', patch])
    const { status, errors } = await run(namespace)
    expect([status, errors]).toEqual([1, expect.stringContaining('the operator has not written')])
  })
})

describe('exportRecords', () => {
  const direct = createSend({})
  type Intercept = (route: string, send: () => ReturnType<Send>) => ReturnType<Send>
  const respond = (status: number) => ({ status, headers: {}, body: Buffer.alloc(0) })

  /** `points` has each point that was sent, because MLflow's database would hide an exact duplicate. */
  async function run(
    experiment: string,
    spec: CampaignRecordSpec,
    intercept?: Intercept,
    points: string[] = [],
  ) {
    const lines: string[] = []
    const writes: string[] = []
    let sending: string[] = []
    const base = createCall(
      await readConnection(mlflow.url, {}),
      async (url, request) => {
        const route = /mlflow\/([^?]*)/.exec(url)?.[1] ?? ''
        if (request.method === 'POST' && route !== 'runs/search') writes.push(route)
        const send = async () => {
          points.push(...sending)
          return direct(url, request)
        }
        return intercept ? intercept(sending.length > 0 ? 'points' : route, send) : send()
      },
      0,
    )
    const call: typeof base = async (method, route, fields, schema) => {
      sending = ((fields['metrics'] ?? []) as { key: string; step: number }[]).map(
        ({ key, step }) => `${key}@${step}`,
      )
      return base(method, route, fields, schema)
    }
    const note = (line: string): void => void lines.push(line)
    const { results } = await exportRecords([{ metadata: { name: 'record', namespace: 'city' }, spec }], {
      call,
      experiment,
      note,
      random: () => 0,
      sleep: async () => Promise.resolve(),
      print: async (line) => Promise.resolve(void lines.push(line)),
    })
    return { result: results[0], text: lines.join('\n'), writes, points }
  }

  it('adds only new rounds to a running campaign, also after thinning, and then nothing', async () => {
    const keep = (record: CampaignRecordSpec, kept: number[]): CampaignRecordSpec => ({
      ...record,
      rounds: record.rounds.filter(({ round }) => kept.includes(round)),
      roundCounts: { ...record.roundCounts, kept: kept.length, thinned: record.rounds.length - kept.length },
    })
    await run('growing', keep(aRecord(5, {}), [1, 2, 4, 5]))
    const last = keep(aRecord(9, COMPLETED, minimalRound({ rounds: 9 })), [1, 3, 4, 8, 9])
    const { points, text } = await run('growing', last)
    expect(points.filter((point) => point.startsWith('loss@'))).toEqual(['loss@3', 'loss@8', 'loss@9'])
    expect(text).toContain('5 of 9 rounds (4 thinned in the record)')
    expect(text).toContain('now in the tags tributary.changed.* (1): rounds')
    expect(await listRuns('growing')).toMatchObject([
      { status: 'FINISHED', params: { rounds: '3' }, tags: { 'tributary.changed.rounds': '9' } },
    ])
    expect(await run('growing', last)).toMatchObject({ result: 'unchanged', writes: [] })
    expect(await run('growing', aRecord(2, {}))).toMatchObject({ result: 'ahead', writes: [] })
  })

  it('writes nothing twice if the first response to each kind of request is lost', async () => {
    const seen = new Set<string>()
    const { result, points } = await run('lossy', aRecord(2), async (route, send) => {
      const response = await send()
      return seen.size === seen.add(route).size ? response : respond(502)
    })
    expect([...seen]).toEqual(
      expect.arrayContaining(['experiments/create', 'runs/create', 'points', 'runs/update']),
    )
    expect([result, points]).toEqual(['created', [...new Set(points)]])
    expect(await listRuns('lossy')).toMatchObject([{ status: 'FINISHED', metrics: { loss: 0.5 } }])
  })

  it('resumes an export that stopped between two batches', async () => {
    const record = aRecord(80)
    const points = [] as string[]
    const stop: Intercept = async (_route, send) => (points.length > 0 ? respond(503) : send())
    await expect(run('resumed', record, stop, points)).rejects.toThrow(
      '503 (5 attempts). Stopped after 0 of 1 campaigns; repeat the command to continue',
    )
    expect(points).toHaveLength(1000)
    expect((await run('resumed', record, undefined, points)).result).toBe('updated')
    expect(points).toEqual([...new Set(points)])
    expect((await readHistory('resumed', 'loss')).map(({ step }) => step)).toEqual(range(1, 80))
  })

  it('keeps one run if a request that timed out creates another one later', async () => {
    let delayed: (() => ReturnType<Send>) | undefined
    await run('late', aRecord(1), async (route, send) => {
      if (route !== 'runs/create') return send()
      if (delayed) return delayed().then(send)
      delayed = send
      return respond(504)
    })
    expect(await listRuns('late')).toMatchObject([{ status: 'FINISHED' }])
  })

  it('skips a run that was deleted in MLflow, and gives a reused name its own run', async () => {
    const record = aRecord(1)
    await run('deleted', record)
    await mlflow.call('runs/delete', { run_id: (await listRuns('deleted'))[0]?.run_id })
    const skipped = await run('deleted', record)
    expect(skipped).toMatchObject({ result: 'deleted', writes: [] })
    expect(skipped.text).toContain('is deleted in MLflow; restore it')
    const reused = {
      ...record,
      outcome: 'Deleted',
      campaign: { ...record.campaign, uid: "it's` OR 1" },
    } as const
    expect((await run('deleted', reused)).result).toBe('created')
    expect(await listRuns('deleted')).toMatchObject([{ status: 'KILLED' }])
  })

  it("fits names, values and batches to MLflow's limits, and reports it", async () => {
    const names = ['recall@5', 'recall#5', 'recall_5', 'a//b', 'a/../b', '..a', 'a/', 'größe', 'x:😀']
    const record = aRecord(1, COMPLETED, containerRound())
    const metrics = Object.fromEntries(names.map((name, index) => [name, index]))
    const config = Object.fromEntries(
      range(1, 110).map((n) => [`${'k'.repeat(n > 1 ? 1 : 300)}${n}`, '€'.repeat(n > 60 ? 1 : 6001)]),
    )
    const spec = {
      ...record.campaign.spec,
      trainer: { type: 'Container', config },
    } as typeof record.campaign.spec
    const rounds = [loggedRound(1, { metrics })]
    const { text } = await run('limits', { ...record, rounds, campaign: { ...record.campaign, spec } })
    expect(text).toMatch(/renamed for MLflow \(8\): .*"recall@5" to recall_5_\w{6}.* and 3 more/)
    expect(text).toContain('truncated for MLflow (60): ')
    const [exported] = await listRuns('limits')
    const values = Object.entries(exported?.metrics ?? {}).filter(([key]) => !/^_[a-z]+\//.test(key))
    expect(values.map(([, value]) => value).sort()).toEqual(range(0, names.length - 1))
    expect(exported?.params).toMatchObject({
      'trainer.config.k2': `${'€'.repeat(5999)}…`,
      'trainer.config.k110': '€',
    })
    expect(exported?.tags['tributary.renamed']).toContain('"recall@5":"recall_5_')
  })

  it('fails a record of a newer release without writing', async () => {
    const { result, text, writes } = await run('newer', { ...aRecord(1), formatVersion: 2 })
    expect([result, writes]).toEqual(['failed', []])
    expect(text).toContain('written by a newer release')
  })
})
