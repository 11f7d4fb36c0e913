// Tests the guards and routes over HTTP, with a local run's source on an in-memory store.
import { randomUUID } from 'node:crypto'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { buildRecord } from '#crds/campaign-record/build.ts'
import { getRecordName } from '#crds/campaign-record/identity.ts'
import { minimalModel, minimalProfile, minimalRound } from '#crds/testing/manifests.ts'
import type { Comparison } from '#insights/comparison/comparison.ts'
import { createLocalKubeClient } from '#local/kube/client.ts'
import { ObjectStore } from '#local/kube/store.ts'
import { ApiError } from '#operator/kube/errors.ts'
import { createHarness, until } from '#operator/kube/testing/harness.ts'
import {
  campaignRecords,
  deviceProfiles,
  edgeModels,
  federatedRounds,
} from '#operator/runtime/custom-resources.ts'
import { type DetailRequest, toDetailReader } from '#operator/runtime/detail-reader.ts'
import { type CampaignPage, type CampaignRef, type ModelPage, type OverviewPage, ROUTES } from '../../api.ts'
import { startLocalSource } from '../sources/local.ts'
import { DashboardClient, writeStubAssets } from '../testing/client.ts'
import { createCampaignStatus, createModelStatus } from '../testing/objects.ts'
import { type Dashboard, startDashboard } from './server.ts'

const MODEL = { namespace: 'default', name: 'digits' }
const ACTION = ROUTES.action(MODEL)
const { clock, random } = createHarness()
const kube = createLocalKubeClient(new ObjectStore({ clock, newUid: () => randomUUID() }))
const hubCalls: DetailRequest[] = []
let answerHub = (): Promise<unknown> => Promise.resolve({ uid: 'uid', items: [] })

let folder: string
let assets: string
let dashboard: Dashboard
let source: ReturnType<typeof startLocalSource>
let client: DashboardClient

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'tributary-test-'))
  assets = await writeStubAssets(folder)
  const model = minimalModel({ rollout: {} })
  await kube.create(edgeModels, model)
  await kube.applyStatus(edgeModels, { ...model, status: createModelStatus() })
  await kube.create(deviceProfiles, minimalProfile({ datasets: [] }))
  const details = toDetailReader((request) => (hubCalls.push(request), answerHub()))
  source = startLocalSource({ title: 'test', client: kube, clock, random, details })
  dashboard = await startDashboard({ port: 0, assets })
  dashboard.show(source)
  client = new DashboardClient(dashboard.url)
  await until('the objects', async () => (await client.send(ROUTES.overview)).status === 200)
})

afterAll(async () => {
  await dashboard[Symbol.asyncDispose]()
  await source[Symbol.asyncDispose]()
  await rm(folder, { recursive: true })
})

const getStatus = async (...args: Parameters<DashboardClient['send']>): Promise<number> =>
  (await client.send(...args)).status

describe('the guards', () => {
  it('accept only its own two names as Host, for pages and data', async () => {
    const { port } = client
    for (const path of ['/', '/assets/main.js', ROUTES.overview]) {
      for (const host of [`127.0.0.1:${port}`, `localhost:${port}`])
        expect(await getStatus(path, { headers: { host } })).toBe(200)
      for (const host of [`rebound.example:${port}`, `localhost.example:${port}`, 'localhost:1', 'localhost'])
        expect(await getStatus(path, { headers: { host } }), host).toBe(403)
    }
  })

  it('reject any other Origin, even with the token', async () => {
    const { port } = client
    expect(await getStatus(ROUTES.overview, { headers: { origin: `http://127.0.0.1:${port}` } })).toBe(200)
    for (const origin of [
      'null',
      'http://127.0.0.1:1',
      `https://127.0.0.1:${port}`,
      'https://site.example',
    ]) {
      expect(await getStatus(ROUTES.overview, { headers: { origin } }), origin).toBe(403)
      expect(await getStatus(ACTION, { headers: { origin }, body: '{}' }), origin).toBe(403)
    }
  })

  it('take the token only from Authorization, on every route', async () => {
    const { token } = client
    const paths = [ROUTES.session, ROUTES.versions(MODEL), '/api', '/%61pi/overview', '/x/../api/overview']
    for (const authorization of [
      undefined,
      'Bearer',
      `Bearer ${token.slice(1)}`,
      `Bearer ${token}x`,
      token,
    ]) {
      const headers = { authorization, cookie: `token=${token}` }
      for (const path of [...paths, `${ROUTES.overview}?token=${token}`])
        expect(await getStatus(path, { headers }), path).toBe(401)
      expect(await getStatus(ACTION, { headers, body: '{}' })).toBe(401)
    }
  })

  it('set the security headers on every response, and no cookie or CORS header', async () => {
    const replies = await Promise.all([
      ...['/', '/assets/main.css', '/assets/x', ROUTES.overview, '/api/x'].map((path) => client.send(path)),
      client.send('/', { headers: { host: 'other.example' } }),
      client.send('/', { body: '' }),
    ])
    for (const { headers } of replies) {
      expect(headers).toMatchObject({
        'cache-control': 'no-store',
        'referrer-policy': 'no-referrer',
        'x-content-type-options': 'nosniff',
      })
      expect(headers['content-security-policy']).toMatch(/^default-src 'none';.*frame-ancestors 'none'/)
      expect(headers['content-security-policy']).not.toMatch(/unsafe|\*/)
      expect(Object.keys(headers).filter((name) => /cookie|access-control/.test(name))).toEqual([])
    }
  })

  it('serve the page for a deep link, without the token in it, and no file but its assets', async () => {
    await writeFile(join(folder, 'private.txt'), 'private text')
    const headers = { authorization: undefined }
    const page = await client.send('/models/default/digits?tab=nodes', { headers })
    expect(page.text).toContain('<div id="root">')
    expect(page.text).not.toContain(client.token)
    for (const path of ['/assets/../private.txt', '/assets/..%2fprivate.txt', '/assets/%2e%2e/private.txt'])
      expect((await client.send(path)).text).not.toContain('private text')
  })

  it.each([
    ['/api/models/default/..%2Fsecrets', 'name "../secrets"'],
    ['/api/models/a%2Fb/digits/nodes', 'namespace "a/b"'],
    ['/api/models/default/digits/nodes?limit=501', 'limit 501: must be at most 500'],
    ['/api/models/default/digits/nodes?uid=other', 'uid'],
    ['/api/models/default/digits/versions?before=-1', 'before "-1"'],
    ['/api/compare?c=secrets/default/digits', 'c.0.0 "secrets"'],
    [`/api/compare?${'c=campaigns/a/b&'.repeat(11)}`, 'at most 10 campaigns'],
  ])('reject %s before it reaches the source', async (path, says) => {
    expect(await client.get(path)).toEqual({
      reason: 'Invalid',
      message: expect.stringContaining(says) as string,
    })
    expect(hubCalls).toEqual([])
  })

  it('offer no other subresource, and limit the body of an action', async () => {
    expect(await getStatus('/api/models/default/digits/pull')).toBe(404)
    const body = JSON.stringify({ action: 'pause', state: '' })
    const replies = await Promise.all([
      client.send(ACTION, { body, headers: { 'content-type': 'text/plain' } }),
      client.send(ACTION, { body: body.padEnd(2000) }),
      client.send(ACTION, { body: body.padEnd(2000), headers: { 'transfer-encoding': 'chunked' } }),
      client.send(ACTION, { body: '{' }),
      client.send(ACTION, { body: JSON.stringify({ action: 'delete', state: '' }) }),
    ])
    expect(replies.map(({ status }) => status)).toEqual([400, 400, 400, 400, 400])
  })
})

describe('starting', () => {
  it('names a port that is in use, and pages that are not built', async () => {
    await expect(startDashboard({ port: client.port, assets })).rejects.toThrow(
      `cannot listen on port ${client.port}: it is in use; choose another port`,
    )
    await expect(startDashboard({ port: 0, assets: folder })).rejects.toThrow('run `make deps`')
  })

  it('creates a new token, and reports Loading until there is a source', async () => {
    await using second = await startDashboard({ port: 0, assets })
    const other = new DashboardClient(second.url)
    expect(await other.get(ROUTES.overview)).toMatchObject({ reason: 'Loading' })
    const headers = { authorization: `Bearer ${client.token}` }
    expect((await other.send(ROUTES.overview, { headers })).status).toBe(401)
  })
})

describe('the documents', () => {
  it('are sent again only after a change', async () => {
    const path = ROUTES.model(MODEL)
    const headers = { 'if-none-match': (await client.send(path)).headers.etag }
    expect(await client.send(path, { headers })).toMatchObject({ status: 304, text: '' })
    const [pause] = (await client.get<ModelPage>(path)).actions
    expect(await client.act(MODEL, pause!)).toBe('200 rollout paused')
    await expect.poll(() => getStatus(path, { headers })).toBe(200)
  })

  it('keep every round of a fast campaign, and its page after it is deleted', async () => {
    const ref: CampaignRef = { kind: 'campaigns', namespace: 'default', name: 'fast' }
    const manifest = minimalRound(
      { rounds: 50, completion: {}, evaluation: {}, training: undefined },
      ref.name,
    )
    const report = (finished: number) =>
      kube.applyStatus(federatedRounds, { ...manifest, status: createCampaignStatus(finished) })
    const listRounds = async (): Promise<number[] | undefined> =>
      (await client.get<Partial<CampaignPage>>(ROUTES.campaign(ref))).curve?.points.map(({ round }) => round)
    const upTo = (last: number): number[] => Array.from({ length: last }, (_, index) => index + 1)

    await kube.create(federatedRounds, manifest)
    const campaign = await report(5)
    for (const finished of [12, 20]) await report(finished)
    await expect.poll(listRounds).toEqual(upTo(20))
    const name = getRecordName(campaign)
    const spec = buildRecord(campaign, { nowMs: clock.now(), rounds: [] })
    await kube.create(campaignRecords, {
      ...manifest,
      kind: 'CampaignRecord',
      metadata: { ...MODEL, name },
      spec,
    })
    await report(29)
    await expect.poll(listRounds).toEqual(upTo(29))

    const both = ROUTES.compare([ref, { ...ref, kind: 'records', name }])
    expect((await client.get<Comparison>(both)).campaigns).toMatchObject([
      { curve: { rounds: 29, omitted: 0 } },
    ])
    const overview = await client.get<OverviewPage>(ROUTES.overview)
    expect(overview.campaigns).toMatchObject([{ ref, round: 30, rounds: 50, metric: { name: 'loss' } }])
    expect(JSON.stringify(overview)).not.toContain('completedAt')

    await kube.delete(federatedRounds, ref)
    await expect.poll(listRounds).toEqual(upTo(5))
    expect((await client.get<OverviewPage>(ROUTES.overview)).campaigns).toMatchObject([
      { ref: { kind: 'records', name }, name: 'fast', phase: 'Deleted' },
    ])
  })

  it('do not wait for a hub that hangs, ask it only once, and say why it fails', async () => {
    const hanging = Promise.withResolvers()
    answerHub = () => hanging.promise
    const path = ROUTES.nodes('devices', { ...MODEL, name: 'gateway' }, { zone: 'north' })
    const replies = await Promise.all(Array.from({ length: 8 }, () => client.get(path)))
    expect(replies).toMatchObject(Array(8).fill({ reason: 'Loading' }) as object[])
    expect(hubCalls).toMatchObject([
      { resource: 'deviceprofiles', name: 'gateway', query: { zone: 'north' } },
    ])

    hanging.reject(new ApiError({ status: 503, reason: 'HubUnavailable', message: 'the hub is unavailable' }))
    await expect.poll(() => client.get(path)).toEqual({ unavailable: 'The hub is unavailable.' })
    answerHub = () => Promise.resolve({ items: 'none' })
    await expect.poll(async () => (await client.send(path)).text).toContain('invalid field')
  })
})
