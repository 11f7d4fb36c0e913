// The requests that a client repeats or gets wrong. cli/cluster tests the ordinary ones, through an API server.
import { afterEach, beforeEach, expect, it } from 'vitest'
import { applyModel } from '#hub/testing/control.ts'
import { createClients } from '#hub/testing/clients.ts'
import { ModelPlan } from '#federation/wire/generated/tributary.ts'
import { PushState, VersionPage } from '#federation/wire/subresources.ts'
import { computeDigest } from '#util/digest.ts'
import { createSubresourceClient } from '#operator/hub-client/subresource-client.ts'
import { agentToken, operatorToken, tinyModel } from '../../testing/fakes.ts'
import { MODEL_URI, startTestHub, type TestHub } from '../../testing/harness.ts'

const FILE = tinyModel(Float32Array.of(1, 2, 3, 4))
const WHOLE = { digest: computeDigest(FILE), size: FILE.length }

let test: TestHub

const endpoint = (token: string) => ({
  host: '127.0.0.1',
  port: test.hub.port,
  authority: test.authority,
  readToken: () => Promise.resolve(token),
})

async function call(
  subresource: string,
  query: object,
  body: Buffer = Buffer.alloc(0),
  token = operatorToken,
): Promise<unknown> {
  const client = createSubresourceClient({ endpoint: endpoint(token) }, Date.now)
  const parameters = Object.fromEntries(Object.entries(query).map(([name, value]) => [name, String(value)]))
  const response = await client
    .call({ modelUid: 'uid', subresource, user: 'ada', parameters, body })
    .finally(() => client.close())
  return JSON.parse(Buffer.from(response.body).toString())
}

const push = async (query: object, body?: Buffer): Promise<PushState> =>
  PushState.parse(await call('push', { ...WHOLE, ...query }, body))
const list = async (query: object = {}): Promise<VersionPage> =>
  VersionPage.parse(await call('versions', query))

beforeEach(async () => {
  test = await startTestHub()
  const clients = createClients({ port: test.hub.port, authority: test.authority })
  const plan = ModelPlan.fromPartial({ uid: 'uid', namespace: 'plant', name: 'tiny', storageUri: MODEL_URI })
  await applyModel(clients.control, plan, operatorToken)
  clients.close()
  await expect.poll(async () => (await list()).items).toHaveLength(1)
})
afterEach(() => test.close())

it('ignores a repeated or early chunk, and continues after a restart', async () => {
  expect(await push({}, FILE.subarray(0, 8))).toEqual({ uid: 'uid', after: 1, received: 8 })
  expect((await push({ after: 1 }, FILE.subarray(0, 8))).received).toBe(8)
  expect((await push({ after: 1, offset: 12 }, FILE.subarray(12))).received).toBe(8)
  await test.restart()
  expect((await push({ after: 1, offset: 8 }, FILE.subarray(8))).result).toEqual({
    outcome: 'Published',
    version: 2,
  })
})

it('publishes a forced push once, even if its response is lost in a restart', async () => {
  const query = { after: 1, force: true }
  await push(query, FILE)
  await test.restart()
  expect((await push(query, FILE)).result).toEqual({ outcome: 'Published', version: 2 })
  expect((await list()).items).toHaveLength(2)
})

it('asks for the bytes of a file that it already has, and rejects other bytes', async () => {
  await push({}, FILE)
  expect(await push({ force: true })).toEqual({ uid: 'uid', after: 2, received: 0 })
  const { result } = await push({ after: 2, force: true }, Buffer.alloc(FILE.length))
  expect(result).toMatchObject({ outcome: 'Rejected', reason: 'DigestMismatch' })
})

it('lists versions in pages', async () => {
  await push({}, FILE)
  expect(await list({ limit: 1 })).toMatchObject({ items: [{ version: 2, states: ['Stable'] }], before: 2 })
  const last = await list({ limit: 1, before: 2 })
  expect([last.items.map(({ version }) => version), last.before]).toEqual([[1], undefined])
})

it('refuses invalid requests with an HTTP status', async () => {
  await expect(push({ size: 2 ** 31 })).rejects.toMatchObject({ status: 413, reason: 'ModelTooLarge' })
  await expect(push({ size: 4 }, FILE)).rejects.toMatchObject({ status: 400 })
  await expect(push({ digest: 'md5:0' })).rejects.toMatchObject({ status: 400 })
  await expect(push({ dryRun: 'All' }, FILE)).rejects.toMatchObject({ status: 400 })
  await expect(call('pull', { file: 'model', offset: 20 })).rejects.toMatchObject({ status: 400 })
  await expect(call('pull', { file: 'tflite' })).rejects.toMatchObject({ status: 404 })
})

it('answers only the operator', async () => {
  await expect(call('pull', {}, undefined, agentToken('node'))).rejects.toThrow('PERMISSION_DENIED')
})
