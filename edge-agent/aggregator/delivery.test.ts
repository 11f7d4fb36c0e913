import { mkdir, mkdtemp, readFile, readdir, rm, writeFile } from 'node:fs/promises'
import type { IncomingMessage } from 'node:http'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { Readable } from 'node:stream'

import { Metadata } from '@grpc/grpc-js'
import { pino } from 'pino'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import { referenceKernels } from '#kernels/reference-kernels.ts'
import { CrashJournal } from '#util/process/crash-journal.ts'
import { validateCampaignPlan } from '#federation/coordinator/plan/plan.ts'
import { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import { buildCommit } from '#federation/coordinator/campaign/commit.ts'
import { Round } from '#federation/coordinator/campaign/round.ts'
import { BlobStore } from '#federation/coordinator/store/blobs.ts'
import { SpareFiles } from '#federation/coordinator/store/spare-files.ts'
import { campaignPlan } from '#federation/coordinator/testing/plans.ts'
import { computeDigest } from '#util/digest.ts'
import type { IntermediateOffer, OfferAnswer } from '#federation/wire/generated/tributary.ts'
import type { HubRequest } from '#federation/wire/transfer/http.ts'

import { type CrashGuard, createCrashGuard } from './crash-guard.ts'
import { Delivery, type Hub } from './delivery.ts'
import { OutgoingSum } from './outgoing-sum.ts'
import { uploadPath } from '#federation/coordinator/campaign/update-files.ts'

interface Reply {
  readonly status: number
  readonly title?: string
  readonly headers?: Record<string, string>
}
const ACCEPTED: Reply = { status: 201, headers: { 'upload-complete': '?1', 'upload-offset': '8' } }
const NOTHING_YET: Reply = { status: 200, headers: { 'upload-offset': '0' } }

/** A fake hub that returns scripted responses and records the offers and bodies it receives. */
class ScriptedHub implements Hub {
  readonly offers: string[][] = []
  readonly bodies: number[][] = []
  offerAnswers: (Partial<OfferAnswer> | Error)[] = []
  replies: Reply[] = []

  async offer({ members }: IntermediateOffer): Promise<OfferAnswer> {
    this.offers.push(members.map(({ node }) => node))
    const answer = this.offerAnswers.shift() ?? {}
    if (answer instanceof Error) throw answer
    return Promise.resolve({
      counted: [],
      apart: [],
      offerDigest: `sha256:offer-${this.offers.length}`,
      ...answer,
    })
  }

  async send({ method, body }: HubRequest): Promise<IncomingMessage> {
    const pieces: Buffer[] = []
    if (body) {
      const { Writable } = await import('node:stream')
      const taking = new Writable({
        write: (piece: Buffer, _encoding, done) => {
          pieces.push(Buffer.from(piece))
          done()
        },
      })
      await body(taking, undefined)
      this.bodies.push([...new Float32Array(Uint8Array.from(Buffer.concat(pieces)).buffer)])
    }
    const {
      status,
      title,
      headers = {},
    } = method === 'HEAD' ? NOTHING_YET : (this.replies.shift() ?? ACCEPTED)
    const text = title ? [Buffer.from(JSON.stringify({ title, detail: 'as the test wants' }))] : []
    return Object.assign(Readable.from(text), { statusCode: status, headers }) as unknown as IncomingMessage
  }
}

let folder: string
let campaign: Campaign
let round: Round
let hub: ScriptedHub
let settled = 0
const fenced: string[] = []

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'delivery-'))
  settled = 0
  fenced.length = 0
  hub = new ScriptedHub()
  crashGuard = await startCrashGuard()
  campaign = await Campaign.create(join(folder, 'campaign'), validateCampaignPlan(campaignPlan()))
  const blob = { digest: 'sha256:base', size: 8 }
  const graphs = { manifest: blob, trainingStep: blob, evaluation: blob }
  const tensors = [{ shape: [2], trainable: true }]
  await campaign.saveStart({
    baseVersion: 1,
    baseDigest: 'sha256:model',
    graphs,
    parameters: blob,
    trainableCount: 2,
    tensors,
    localRanges: [],
  })
  round = await Round.create(campaign.roundDirectory(1), {
    round: 1,
    attempt: 1,
    participants: ['a', 'b'],
    minimumUpdates: 1,
    openedMs: 0,
    deadlineMs: 1,
    base: blob,
    state: {},
    learningRate: 0.1,
    population: 2,
  })
  campaign.add(round)
  await accept('a', 1, [1, 2])
  await accept('b', 3, [10, 20])
  await round.save('commit', buildCommit(campaign.counted.get(1).values(), 0))
})
afterEach(async () => {
  await campaign.stop()
  await rm(folder, { recursive: true, force: true })
})

async function accept(participant: string, samples: number, values: number[]): Promise<void> {
  const bytes = Buffer.from(Float32Array.from(values).buffer)
  const digest = computeDigest(bytes)
  const path = uploadPath(round.directory, participant, digest)
  await mkdir(dirname(path), { recursive: true })
  await writeFile(path, bytes)
  const record = { participant, digest, size: 8, samples, steps: 1, loss: 0.5, acceptedMs: 0 }
  await round.addUpdate(record)
  campaign.counted.add(round.number, record)
}

let crashGuard: CrashGuard

/** Creates the crash guard of a newly started process with this memory limit. */
async function startCrashGuard(memoryBytes = 2 ** 28): Promise<CrashGuard> {
  return createCrashGuard(await CrashJournal.open(join(folder, 'journal'), () => 0), {
    softwareVersion: '1.2.3',
    memoryBytes,
  })
}

function startDelivery(): Delivery {
  const delivery = new Delivery(campaign, {
    zone: 'east',
    hub,
    kernels: referenceKernels,
    random: () => 0,
    blobs: new BlobStore(folder),
    spares: new SpareFiles(folder),
    crashGuard,
    clock: { now: () => 0 },
    logger: pino({ level: 'silent' }),
    settledRound: () => settled,
    backoff: { initialMs: 1, maximumMs: 1 },
    onFenced: (detail) => fenced.push(detail),
  })
  delivery.trigger()
  return delivery
}

async function deliver(): Promise<OutgoingSum> {
  await startDelivery().idle()
  return getFirstOutgoing(round)
}

/** The delivery state of the round's first batch. */
function getFirstOutgoing({ directory }: Round): OutgoingSum {
  return new OutgoingSum(join(directory, 'batches', '1', 'outgoing'))
}

async function listUpdateFiles(): Promise<string[]> {
  const names = await readdir(join(round.directory, 'updates'), { recursive: true })
  return names.filter((name) => name.endsWith('.update'))
}

function rejection(reason: string): Error {
  const metadata = new Metadata()
  metadata.set('tributary-reason', reason)
  return Object.assign(new Error(`as the test wants: ${reason}`), { metadata })
}

describe('delivery of a round sum', () => {
  it('weights each update by its sample count and uploads the sum once', async () => {
    const outgoing = await deliver()
    expect(hub.offers).toEqual([['a', 'b']])
    expect(hub.bodies).toEqual([[31, 62]])
    expect(await outgoing.readDelivered()).toEqual({ outcome: 'accepted', detail: '', attempt: 1 })
    await deliver()
    expect(hub.offers).toHaveLength(1)
  })

  it('builds the sum without the updates that the hub has already counted', async () => {
    hub.offerAnswers = [{ counted: ['a'] }]
    await deliver()
    expect(hub.offers).toEqual([['a', 'b'], ['b']])
    expect(hub.bodies).toEqual([[30, 60]])
  })

  it('makes a new offer without the updates that the hub counted during the upload', async () => {
    hub.replies = [{ status: 409, title: 'MembersCounted' }]
    hub.offerAnswers = [{}, { counted: ['b'] }]
    const outgoing = await deliver()
    expect(hub.offers).toEqual([['a', 'b'], ['a', 'b'], ['a']])
    expect(hub.bodies).toEqual([
      [31, 62],
      [1, 2],
    ])
    expect((await outgoing.readDelivered())?.outcome).toBe('accepted')
  })

  it('uploads nothing if the hub has already counted every update', async () => {
    hub.offerAnswers = [{ counted: ['a', 'b'] }]
    const outgoing = await deliver()
    expect(hub.bodies).toEqual([])
    expect((await outgoing.readDelivered())?.outcome).toBe('nothing')
  })

  it.each([
    ['the offer', () => (hub.offerAnswers = [rejection('RoundClosed')])],
    ['the upload', () => (hub.replies = [{ status: 410, title: 'RoundClosed' }])],
  ])('records the sum as late if the hub rejects %s with RoundClosed', async (_when, script) => {
    script()
    expect((await (await deliver()).readDelivered())?.outcome).toBe('late')
  })

  it('stops and reports fencing if another controller has replaced this one', async () => {
    hub.replies = [{ status: 403, title: 'EpochFenced' }]
    expect((await (await deliver()).readDelivered())?.detail).toContain('EpochFenced')
    expect(fenced).toEqual(['as the test wants'])
  })

  it('resends the same bytes if the response was lost in a crash', async () => {
    const refused = { status: 403, title: 'NotThisController' }
    hub.replies = [refused, refused]
    const outgoing = await deliver()
    const before = await outgoing.readSum()
    await rm(join(round.directory, 'batches', '1', 'outgoing', 'delivered.json'))
    await rm(join(round.directory, 'batches', '1', 'outgoing', 'sum.json'))
    await deliver()
    expect(await outgoing.readSum()).toEqual(before)
    expect(hub.offers).toHaveLength(1)
    expect(hub.bodies).toEqual([
      [31, 62],
      [31, 62],
    ])
  })

  it('keeps the update files of a late sum until the round is final at the hub', async () => {
    hub.offerAnswers = [rejection('RoundClosed')]
    await deliver()
    expect(await listUpdateFiles()).toHaveLength(2)
    settled = 1
    await deliver()
    expect(await listUpdateFiles()).toEqual([])
  })

  it('deletes the update files but keeps their records once the hub accepts the sum', async () => {
    const outgoing = await deliver()
    expect(await outgoing.readSum()).toBeUndefined()
    expect(await listUpdateFiles()).toEqual([])
    expect([...(await Round.load(round.directory))!.updates.keys()]).toEqual(['a', 'b'])
    await deliver()
    expect(hub.offers).toHaveLength(1)
  })

  it('sends a separate sum for updates that the hub assigns to another round', async () => {
    await accept('c', 2, [5, 6])
    await round.save('commit', buildCommit(campaign.counted.get(1).values(), 0))
    hub.offerAnswers = [{ counted: ['a', 'c'], apart: ['c'] }, { counted: ['a'] }]
    await deliver()
    expect(hub.offers).toEqual([['a', 'b', 'c'], ['a', 'b'], ['b'], ['c']])
    expect(hub.bodies).toEqual([
      [30, 60],
      [10, 12],
    ])
    expect(await listUpdateFiles()).toEqual([])
  })

  it('does not send the sum if its round is already final at the hub', async () => {
    settled = 1
    const outgoing = await deliver()
    expect(hub.offers).toEqual([])
    expect((await outgoing.readDelivered())?.outcome).toBe('settled')
    // The controller acknowledged these updates to the nodes, so it must report them as dropped.
    expect([...(await Round.load(round.directory))!.dropped.keys()]).toEqual(['a', 'b'])
  })
})

describe('failures while summing', () => {
  let next: Round
  beforeEach(async () => {
    next = await Round.create(campaign.roundDirectory(2), { ...round.attempt, round: 2 })
    campaign.add(next)
  })

  async function finishNext(): Promise<void> {
    const first = round
    round = next
    await accept('a', 1, [3, 4])
    await round.save('commit', buildCommit(campaign.counted.get(2).values(), 0))
    round = first
  }

  it('abandons a non-finite sum and reports SumDiverged until a later sum succeeds', async () => {
    await accept('c', 1000, [3e38, 1])
    const delivery = startDelivery()
    await delivery.idle()
    expect(delivery.problem).toEqual({
      reason: 'SumDiverged',
      message: 'value 0 of the sum became Infinity; an update was too large',
    })
    expect((await getFirstOutgoing(round).readDelivered())?.outcome).toBe('diverged')
    await finishNext()
    delivery.trigger()
    await delivery.idle()
    expect(hub.bodies).toEqual([[3, 4]])
    expect(delivery.problem).toBeUndefined()
  })

  it('retries a sum that crashed the controller twice only after the memory limit is raised', async () => {
    for (let death = 1; death <= 2; death++) {
      const process = await startCrashGuard()
      await new Promise<void>((resolve, reject) => {
        crashGuard = async (name) =>
          await process(name, async () => (resolve(), new Promise(() => undefined)))
        startDelivery()
        campaign.signal.addEventListener('abort', () => reject(new Error('the campaign ended')))
      })
    }
    crashGuard = await startCrashGuard()
    const delivery = startDelivery()
    await expect.poll(() => delivery.problem?.reason).toBe('ControllerKilled')
    expect(delivery.problem?.message).toContain('crashed the edge controller 2 times')
    expect(hub.bodies).toEqual([])
    crashGuard = await startCrashGuard(2 ** 29)
    const next = startDelivery()
    // The previous Delivery is still running in this test, so it may upload the sum too.
    await expect.poll(() => hub.bodies).toContainEqual([31, 62])
    expect(next.problem).toBeUndefined()
  })

  it('retries a transient failure without blocking other rounds', async () => {
    await finishNext()
    const { digest } = round.updates.get('b')!
    const path = uploadPath(round.directory, 'b', digest)
    const bytes = await readFile(path)
    await rm(path)
    const delivery = startDelivery()
    await expect.poll(() => hub.bodies).toEqual([[3, 4]])
    await writeFile(path, bytes)
    await delivery.idle()
    expect(hub.bodies).toEqual([
      [3, 4],
      [31, 62],
    ])
  })
})

describe('a new attempt at a committed round', () => {
  const again = async () => await round.saveAttempt({ ...round.attempt, attempt: 2 })
  const commit = async () => await round.save('commit', buildCommit(campaign.counted.get(1).values(), 0))

  it('collects more updates and sends only the new ones, even after a restart', async () => {
    await deliver()
    await again()
    round = (await Round.load(round.directory))!
    campaign.add(round)
    expect(round.isCollecting()).toBe(true)
    await accept('c', 2, [5, 6])
    await deliver()
    expect(hub.offers).toHaveLength(1)
    await commit()
    await deliver()
    expect(hub.offers).toEqual([['a', 'b'], ['c']])
    expect(hub.bodies.at(-1)).toEqual([10, 12])
  })

  it('waits until the new attempt has opened before offering a late sum again', async () => {
    hub.offerAnswers = [rejection('RoundClosed')]
    await deliver()
    await deliver()
    expect(hub.offers).toHaveLength(1)
    await again()
    expect((await (await deliver()).readDelivered())?.outcome).toBe('accepted')
    expect(hub.bodies).toEqual([[31, 62]])
  })
})

describe('updates that arrive after their round has closed', () => {
  const late = () => new OutgoingSum(join(round.directory, 'batches', '2', 'outgoing'))

  beforeEach(async () => {
    await deliver()
    await accept('c', 2, [5, 6])
    await accept('d', 1, [1, 1])
  })

  it('sends late updates once, as a separate sum for the same round', async () => {
    await deliver()
    expect(hub.offers).toEqual([
      ['a', 'b'],
      ['c', 'd'],
    ])
    expect(hub.bodies.at(-1)).toEqual([11, 13])
    expect((await late().readDelivered())?.outcome).toBe('accepted')
    await deliver()
    expect(hub.offers).toHaveLength(2)
  })

  it('sends another sum when more late updates arrive', async () => {
    await deliver()
    await accept('e', 1, [7, 7])
    await deliver()
    expect(hub.offers.at(-1)).toEqual(['e'])
    expect(hub.bodies.at(-1)).toEqual([7, 7])
  })

  it('keeps a batch unchanged when its response is lost and more updates arrive', async () => {
    hub.replies = [{ status: 403, title: 'NotThisController' }]
    await deliver()
    await rm(join(round.directory, 'batches', '2', 'outgoing', 'delivered.json'))
    await accept('e', 1, [7, 7])
    await deliver()
    expect(hub.offers.slice(1)).toEqual([['c', 'd'], ['e']])
    expect(hub.bodies.slice(1)).toEqual([
      [11, 13],
      [11, 13],
      [7, 7],
    ])
  })

  it('records the batch as late if the hub rejects it with RoundClosed', async () => {
    hub.offerAnswers = [rejection('RoundClosed')]
    await deliver()
    expect((await late().readDelivered())?.outcome).toBe('late')
  })

  it('deletes the files of late updates once the round is final at the hub', async () => {
    hub.replies = [{ status: 403, title: 'NotThisController' }]
    await deliver()
    settled = 1
    await deliver()
    expect(await late().readSum()).toBeUndefined()
    expect(await readdir(join(round.directory, 'updates', 'c'))).toEqual(['update.json'])
    expect([...round.dropped.keys()]).toEqual([])
  })

  it('sends a single sum for a round that missed its quorum, once the next round opens', async () => {
    const second = await Round.create(campaign.roundDirectory(2), { ...round.attempt, round: 2 })
    campaign.add(second)
    round = second
    await accept('a', 1, [3, 4])
    await second.save('short', { attempt: 1, closedMs: 0, reason: 'DeadlineExceeded' })
    await accept('b', 1, [1, 1])
    await deliver()
    expect(hub.offers.at(-1)).toEqual(['c', 'd'])
    campaign.add(await Round.create(campaign.roundDirectory(3), { ...round.attempt, round: 3 }))
    await deliver()
    expect(hub.bodies.at(-1)).toEqual([4, 5])
  })
})
