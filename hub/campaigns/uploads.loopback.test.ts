// Tests the upload protocol over real TLS: accepting, resuming, re-acknowledging and rejecting updates.
import { appendFile, mkdir, readdir, stat, symlink } from 'node:fs/promises'
import { join } from 'node:path'
import { connect, type TLSSocket } from 'node:tls'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import {
  blobPath,
  HUB_SERVER_NAME,
  MAX_CHUNK_BYTES,
  TRANSFER_LIMIT_HEADER,
  UPLOAD_HEADERS,
  updatePath,
} from '#federation/wire/protocol.ts'
import { Pacer } from '#federation/wire/transfer/pacer.ts'
import { failNext } from '#federation/wire/testing/failing-disk.ts'
import { RoundState_Phase } from '#federation/wire/generated/tributary.ts'
import {
  floats,
  http,
  patch,
  sha256,
  uploadHeaders,
  type HttpResponse,
  type TestUpdate,
} from '../testing/clients.ts'
import type { HubOptions } from '../options.ts'
import { podToken, tinyModel } from '../testing/fakes.ts'
import { MODEL_URI } from '../testing/harness.ts'
import { CAMPAIGN, campaignPlan } from '#federation/coordinator/testing/plans.ts'
import { Scenario, until } from '../testing/scenario.ts'

const PARAMETERS = 20_000
const BYTES = 4 * PARAMETERS
const token = podToken('a')

let scenario: Scenario
let update: TestUpdate

/** Starts a hub whose round is waiting for node a's update. */
async function startScenario(changes: Partial<HubOptions> = {}): Promise<void> {
  scenario = await Scenario.start(changes)
  scenario.test.files.set(MODEL_URI, tinyModel(new Float32Array(PARAMETERS)))
  await scenario.modelReady()
  await scenario.applyCampaign()
  const pod = scenario.participant('a')
  update = await scenario.buildUpdate(pod, 'a', sampleUpdate(1), 5)
  pod.cancel()
}

beforeEach(async () => startScenario())
afterEach(async () => scenario.stop())

/** Restarts with a 3 s idle timeout, long enough that normal uploads survive a briefly stalled machine. */
async function useShortTimeout(): Promise<void> {
  await scenario.stop()
  await startScenario({ idleMs: 3_000 })
}

function sampleUpdate(seed: number): Buffer {
  return floats(...Array.from({ length: PARAMETERS }, (_, i) => Math.sin(i + seed)))
}

async function send(
  changes: Partial<TestUpdate> = {},
  range: { from?: number; to?: number } = {},
): Promise<HttpResponse> {
  return patch(scenario.endpoint, { ...update, ...changes }, { token, ...range })
}

async function head(of: TestUpdate = update): Promise<HttpResponse> {
  const path = updatePath(of.campaign, of.round, of.participant)
  return http(scenario.endpoint, {
    method: 'HEAD',
    path,
    token,
    headers: { [UPLOAD_HEADERS.digest]: sha256(of.bytes) },
  })
}

function parseProblem(answer: HttpResponse): { title: string; detail: string; status: number } {
  expect(answer.headers['content-type']).toBe('application/problem+json')
  const problem = JSON.parse(answer.body.toString()) as { title: string; detail: string; status: number }
  expect(problem.status).toBe(answer.status)
  return problem
}

async function openSocket(): Promise<TLSSocket> {
  const { port, authority } = scenario.endpoint
  const socket = connect({
    port,
    host: '127.0.0.1',
    ca: authority,
    servername: HUB_SERVER_NAME,
    ALPNProtocols: ['http/1.1'],
  })
  socket.on('error', () => undefined)
  await new Promise<void>((resolve) => socket.once('secureConnect', resolve))
  return socket
}

/** Number of bytes of the update on the hub's disk, whether synced or not. */
async function spooled(): Promise<number> {
  const { campaign, round, participant, bytes } = update
  const name = `${sha256(bytes).slice('sha256:'.length)}.update`
  const dir = join(scenario.test.directory, 'campaigns', campaign, 'rounds', String(round))
  return stat(join(dir, 'updates', participant, name)).then(
    ({ size }) => size,
    () => 0,
  )
}

/** Starts an upload and sends only the first `sent` bytes of the declared body. */
async function stalledUpload(sent: number): Promise<TLSSocket> {
  const socket = await openSocket()
  const headers = {
    ...uploadHeaders(update),
    authorization: `Bearer ${token}`,
    'content-length': String(BYTES),
    host: 'hub',
  }
  const lines = Object.entries(headers).map(([name, value]) => `${name}: ${value}`)
  const path = updatePath(update.campaign, update.round, update.participant)
  socket.write([`PATCH ${path} HTTP/1.1`, ...lines, '', ''].join('\r\n'))
  socket.write(update.bytes.subarray(0, sent))
  return socket
}

describe('update upload', () => {
  it('is accepted in one request, and acknowledged again when it is resent', async () => {
    for (let turn = 0; turn < 2; turn++) {
      const answer = await send()
      expect(answer.status).toBe(201)
      expect(answer.headers[UPLOAD_HEADERS.complete]).toBe('?1')
    }
    expect((await head()).headers).toMatchObject({
      [UPLOAD_HEADERS.complete]: '?1',
      [UPLOAD_HEADERS.offset]: String(BYTES),
    })
    expect((await scenario.campaign()).current).toMatchObject({ received: 1, samples: 5 })
  })

  it('can be sent in chunks', async () => {
    const first = await send({}, { to: 30_000 })
    expect([first.status, first.headers[UPLOAD_HEADERS.offset]]).toEqual([204, '30000'])
    expect((await head()).headers).toMatchObject({ [UPLOAD_HEADERS.offset]: '30000' })
    expect((await send({}, { from: 30_000, to: 30_001 })).status).toBe(204)
    expect((await send({}, { from: 30_001 })).status).toBe(201)
  })

  it('resumes after a hub restart', async () => {
    await send({}, { to: 30_000 })
    await scenario.restart()
    expect((await head()).headers).toMatchObject({ [UPLOAD_HEADERS.offset]: '30000' })
    expect((await send({}, { from: 30_000 })).status).toBe(201)
  })

  it('is completed by an empty request if the hub crashed after the last byte', async () => {
    await send({}, { to: BYTES - 4 })
    const spooled = join(
      scenario.test.directory,
      'campaigns',
      CAMPAIGN,
      'rounds/1/updates/a',
      `${sha256(update.bytes).slice(7)}.update`,
    )
    await appendFile(spooled, update.bytes.subarray(BYTES - 4))
    await scenario.restart()
    expect((await head()).headers).toMatchObject({ [UPLOAD_HEADERS.offset]: String(BYTES) })
    expect((await send({}, { from: BYTES })).status).toBe(201)
  })

  it('returns the correct offset when the request has a wrong offset', async () => {
    await send({}, { to: 1_000 })
    const answer = await send({}, { from: 2_000 })
    expect(answer.status).toBe(409)
    expect(parseProblem(answer).title).toBe('OffsetMismatch')
    expect(answer.headers[UPLOAD_HEADERS.offset]).toBe('1000')
  })

  it('rejects different bytes after an update was accepted, and names both digests', async () => {
    await send()
    const other = sampleUpdate(2)
    const answer = await send({ bytes: other })
    expect(answer.status).toBe(409)
    expect(parseProblem(answer)).toMatchObject({ title: 'OtherBytesAccepted' })
    expect(parseProblem(answer).detail).toContain(sha256(update.bytes))
    expect(parseProblem(answer).detail).toContain(sha256(other))
  })

  it('reports a conflicting update to the operator only once per node, even after a restart', async () => {
    await send()
    for (const seed of [2, 3]) expect((await send({ bytes: sampleUpdate(seed) })).status).toBe(409)
    const digests = { acceptedDigest: sha256(update.bytes), refusedDigest: sha256(sampleUpdate(2)) }
    const want = [{ round: 1, node: 'a', ...digests }]
    expect((await scenario.campaign()).conflicts).toEqual(want)
    await scenario.restart()
    expect((await scenario.campaign()).conflicts).toEqual(want)
  })

  it('starts over if the participant retrained before its update was accepted', async () => {
    await send({}, { to: 1_000 })
    expect((await send({ bytes: sampleUpdate(2) })).status).toBe(201)
  })

  it('merges bit-identically regardless of arrival order', async () => {
    const digests: string[] = []
    for (const order of [
      ['a', 'b'],
      ['b', 'a'],
    ]) {
      const own = await Scenario.start()
      own.test.files.set(MODEL_URI, tinyModel(new Float32Array(PARAMETERS)))
      await own.modelReady()
      await own.applyCampaign()
      for (const node of order) {
        const pod = own.participant(node)
        const given = await own.buildUpdate(
          pod,
          node,
          sampleUpdate(node === 'a' ? 1 : 2),
          node === 'a' ? 3 : 11,
        )
        expect((await patch(own.endpoint, given, { token: podToken(node) })).status).toBe(201)
      }
      digests.push((await own.waitForPhase(RoundState_Phase.EVALUATING)).current?.parametersDigest ?? '')
      await own.stop()
    }
    expect(digests[0]).toMatch(/^sha256:/)
    expect(digests[1]).toBe(digests[0])
  })
})

describe('upload that reuses the file of a merged update', () => {
  beforeEach(useShortTimeout)

  it('resumes after an interruption and merges only the new bytes', async () => {
    const pods = { a: scenario.participant('a'), b: scenario.participant('b') }
    const sent = async (node: 'a' | 'b', seed: number): Promise<void> => {
      const given = await scenario.buildUpdate(pods[node], node, sampleUpdate(seed), 5)
      expect((await patch(scenario.endpoint, given, { token: podToken(node) })).status).toBe(201)
    }
    const spares = async (): Promise<number> =>
      (await readdir(join(scenario.test.directory, 'spares'))).length
    await sent('a', 1)
    await sent('b', 2)
    for (const pod of Object.values(pods)) await scenario.evaluate(pod, 1, { loss: 1 })
    await scenario.waitForPhase(RoundState_Phase.DONE)
    expect(await spares()).toBe(2)

    const { round } = campaignPlan()
    await scenario.applyCampaign({ round: round && { ...round, round: 2 } })
    await pods.b.waitFor('train', 2)
    const { parameters } = await pods.a.waitFor('train', 2)
    update = { ...update, round: 2, bytes: sampleUpdate(3), parameters: parameters?.digest ?? '' }
    const socket = await stalledUpload(30_000)
    await new Promise((resolve) => socket.once('close', resolve))
    await until(async () => (await head()).headers[UPLOAD_HEADERS.offset] === '30000')
    expect(await spares()).toBe(1)
    expect((await send({}, { from: 30_000 })).status).toBe(201)
    await sent('b', 4)
    const { current } = await scenario.waitForPhase(RoundState_Phase.EVALUATING)
    const merged = (await scenario.blob(current?.parametersDigest ?? '')).body
    for (const i of [0, 7_499, 7_500, PARAMETERS - 1]) {
      const sum = [1, 2, 3, 4].reduce((total, seed) => total + Math.sin(i + seed), 0)
      expect(merged.readFloatLE(4 * i)).toBeCloseTo(sum / 2, 5)
    }
  })
})

describe('upload validation', () => {
  const broken = Buffer.from(sampleUpdate(1))
  broken.writeFloatLE(Number.NaN, 4 * 777)
  it.each([
    {
      name: 'with a non-finite value',
      change: { bytes: broken },
      status: 422,
      said: 'value 777 is not a finite',
    },
    {
      name: 'of the wrong size',
      change: { bytes: floats(1, 2) },
      status: 422,
      said: '8 bytes; 20000 values take 80000 as Float32',
    },
    { name: 'without samples', change: { samples: 0 }, status: 422, said: 'update-samples is "0"' },
    { name: 'without steps', change: { steps: 0 }, status: 422, said: 'update-steps is "0"' },
    {
      name: 'with a fractional sample count',
      change: { samples: 1.5 },
      status: 422,
      said: 'update-samples is "1.5"',
    },
    {
      name: 'with a NaN loss',
      change: { loss: Number.NaN },
      status: 422,
      said: 'update-loss is "NaN"',
    },
    {
      name: 'with a loss large enough to overflow a sum',
      change: { loss: 1e308 },
      status: 422,
      said: 'update-loss is "1e+308"; expected a finite number of at most',
    },
    {
      name: 'with a header that its strategy does not use',
      change: { initialLoss: 1 },
      status: 422,
      said: 'update-initial-loss is not allowed with FedAvg',
    },
    {
      name: 'with too many samples',
      change: { samples: 1_000_000_001 },
      status: 422,
      said: 'update-samples is "1000000001"; expected an integer from 1 to 1000000000',
    },
    {
      name: 'trained from other parameters',
      change: { parameters: sha256(floats(1)) },
      status: 422,
      said: 'started from',
    },
    {
      name: 'for a round that is not open',
      change: { round: 2 },
      status: 404,
      said: 'round 2 has not been opened',
    },
    {
      name: 'for an unknown campaign',
      change: { campaign: 'nope' },
      status: 404,
      said: 'campaign nope not found',
    },
    {
      name: 'on behalf of another node',
      change: { participant: 'b' },
      status: 403,
      said: 'cannot send the update of b',
    },
  ])('rejects an invalid update ($name)', async ({ change, status, said: detail }) => {
    const answer = await send(change)
    expect(answer.status).toBe(status)
    expect(parseProblem(answer).detail).toContain(detail)
    expect((await scenario.campaign()).current).toMatchObject({ received: 0 })
  })

  it('rejects bytes that do not match the digest, and allows a retry', async () => {
    const path = updatePath(update.campaign, update.round, 'a')
    const headers = { ...uploadHeaders(update), 'content-length': String(BYTES) }
    const answer = await http(scenario.endpoint, { method: 'PATCH', path, token, headers }, sampleUpdate(9))
    expect(answer.status).toBe(422)
    expect(parseProblem(answer).detail).toContain(`expected ${sha256(update.bytes)}`)
    expect((await send()).status).toBe(201)
  })

  it('rejects a request above the maximum chunk size', async () => {
    const path = updatePath(update.campaign, update.round, 'a')
    const headers = { ...uploadHeaders(update), 'content-length': String(MAX_CHUNK_BYTES + 1) }
    const answer = http(scenario.endpoint, { method: 'PATCH', path, token, headers }, Buffer.alloc(0))
    expect((await answer.catch(() => ({ status: 413 }))).status).toBe(413)
  })

  it('rejects a chunked body that is longer than the declared update', async () => {
    const path = updatePath(update.campaign, update.round, 'a')
    const headers = { ...uploadHeaders(update), 'transfer-encoding': 'chunked' }
    const body = Buffer.concat([update.bytes, floats(1)])
    const answer = await http(scenario.endpoint, { method: 'PATCH', path, token, headers }, body)
    expect(answer.status).toBe(413)
    expect((await scenario.campaign()).current).toMatchObject({ received: 0 })
  })

  it('rejects an update with DiskFull when the volume is full', async () => {
    const dir = join(scenario.test.directory, 'campaigns', CAMPAIGN, 'rounds/1/updates/a')
    await mkdir(dir, { recursive: true })
    await symlink('/dev/full', join(dir, `${sha256(update.bytes).slice(7)}.update`))
    const answer = await send()
    expect(answer.status).toBe(507)
    expect(parseProblem(answer).title).toBe('DiskFull')
  })

  it("rejects an update that arrives after the round has closed, and deletes the update's file", async () => {
    const { round } = campaignPlan()
    if (!round) throw new Error('unreachable')
    await send()
    await scenario.applyCampaign({ round: { ...round, attempt: 2, minimumUpdates: 1, deadlineSeconds: 1 } })
    await scenario.waitForPhase(RoundState_Phase.EVALUATING)
    const late = { ...update, participant: 'b' }
    // Simulate a request that finished after the merge's cleanup and left a file behind.
    const updates = join(scenario.test.directory, 'campaigns', CAMPAIGN, 'rounds/1/updates')
    await until(async () => (await readdir(join(updates, 'a'))).join() === 'update.json')
    const dir = join(updates, 'b')
    await mkdir(dir, { recursive: true })
    await appendFile(join(dir, `${sha256(update.bytes).slice(7)}.update`), update.bytes)
    const answer = await patch(scenario.endpoint, late, { token: podToken('b') })
    expect(answer.status).toBe(410)
    expect(parseProblem(answer).title).toBe('RoundClosed')
    expect(await readdir(dir)).toEqual([])
    expect((await send()).status).toBe(201)
  })
})

describe('fsync error that the kernel reports only once', () => {
  it('prevents the next request from completing an update whose bytes were lost', async () => {
    await failNext('datasync', 'EIO')
    expect((await send()).status).toBe(503)
    expect((await send({}, { from: BYTES })).status).toBe(409)
    expect((await send()).status).toBe(201)
  })

  it('resets the offset that a HEAD request returns', async () => {
    expect((await send({}, { to: 10_000 })).status).toBe(204)
    await failNext('datasync', 'EIO')
    expect((await head()).status).toBe(503)
    expect((await head()).headers).toMatchObject({ [UPLOAD_HEADERS.offset]: '0' })
  })
})

describe('stalled upload', () => {
  it('is superseded by the next request for the same update', async () => {
    const hanging = await stalledUpload(10_000)
    await until(async () => (await spooled()) === 10_000)
    expect((await send({}, { from: 10_000 })).status).toBe(201)
    hanging.destroy()
  })

  it('is aborted by a HEAD request and can no longer complete', async () => {
    const hanging = await stalledUpload(BYTES - 1)
    await until(async () => (await spooled()) === BYTES - 1)
    const answered = new Promise<void>((resolve) =>
      hanging.once('data', () => resolve()).once('close', resolve),
    )
    expect((await head()).headers[UPLOAD_HEADERS.complete]).toBeUndefined()
    hanging.write(update.bytes.subarray(BYTES - 1))
    await answered
    expect((await send({ bytes: sampleUpdate(2) })).status).toBe(201)
    hanging.destroy()
  })

  it('is closed after the idle timeout', async () => {
    await useShortTimeout()
    const hanging = await stalledUpload(10_000)
    await new Promise<void>((resolve) => hanging.once('close', () => resolve()))
    expect((await head()).headers).toMatchObject({ [UPLOAD_HEADERS.offset]: '10000' })
  })
})

describe('connection that never completes a request', () => {
  beforeEach(useShortTimeout)

  it.each([
    { name: 'nothing', sent: '' },
    { name: 'half a header', sent: 'GET / HTTP/1.1\r\nhost: hub\r\n' },
  ])('is closed (the client has sent $name)', async ({ sent }) => {
    const socket = await openSocket()
    socket.write(sent)
    socket.resume()
    await new Promise<void>((resolve) => socket.once('close', () => resolve()))
  })
})

describe('blob download', () => {
  it.each([
    { name: 'whole', range: undefined, status: 200, want: [0, BYTES] },
    { name: 'from an offset', range: 'bytes=79990-', status: 206, want: [79_990, BYTES] },
    { name: 'in full if the range is unsupported', range: 'bytes=0-5', status: 200, want: [0, BYTES] },
  ])('returns the expected bytes ($name)', async ({ range, status, want }) => {
    const path = blobPath(update.parameters)
    const answer = await http(scenario.endpoint, { path, token, headers: range ? { range } : {} })
    expect(answer.status).toBe(status)
    expect(answer.headers['etag']).toBe(`"${update.parameters}"`)
    expect(answer.body.byteLength).toBe((want[1] ?? 0) - (want[0] ?? 0))
  })

  it('is throttled to the requested transfer limit', async () => {
    const waitMs = vi.spyOn(Pacer.prototype, 'waitMs').mockReturnValue(0)
    const headers = { [TRANSFER_LIMIT_HEADER]: String(BYTES) }
    const answer = await http(scenario.endpoint, { path: blobPath(update.parameters), token, headers })
    expect([answer.status, answer.body.byteLength]).toEqual([200, BYTES])
    expect(waitMs.mock.calls.map(([bytes]) => bytes)).toEqual(Array(8).fill(BYTES / 8))
    waitMs.mockRestore()
  })

  it.each(['fast', '1000'])('rejects the invalid transfer limit %s', async (limit) => {
    const headers = { [TRANSFER_LIMIT_HEADER]: limit }
    const answer = await http(scenario.endpoint, { path: blobPath(update.parameters), token, headers })
    expect([answer.status, JSON.parse(answer.body.toString())]).toMatchObject([
      400,
      { title: 'InvalidTransferLimit', detail: expect.stringContaining(limit) as string },
    ])
  })

  it('rejects a range beyond the end of the blob', async () => {
    const path = blobPath(update.parameters)
    const answer = await http(scenario.endpoint, { path, token, headers: { range: `bytes=${BYTES}-` } })
    expect([answer.status, answer.headers['content-range']]).toEqual([416, `bytes */${BYTES}`])
  })
})
