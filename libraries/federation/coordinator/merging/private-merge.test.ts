import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { sumUpdates } from '#federation/aggregation/partial-sum.ts'
import { splitNodesNoise } from '#federation/privacy/mechanism.ts'
import type { Protection } from '#federation/privacy/settings.ts'
import { referenceKernels as kernels } from '#kernels/reference-kernels.ts'
import { computeDigest } from '#util/digest.ts'
import { Campaign } from '../campaign/campaign.ts'
import { buildCommit } from '../campaign/commit.ts'
import { Round } from '../campaign/round.ts'
import { validateCampaignPlan } from '../plan/plan.ts'
import { BlobStore } from '../store/blobs.ts'
import type { CommitRecord } from '../store/records.ts'
import { campaignPlan } from '../testing/plans.ts'
import { adaptiveClipping, fixedClipping, NODES_GUARANTEE, protectedTraining } from '../testing/protection.ts'
import { MAX_METRIC } from '../updates/bounds.ts'
import { mergeRound, updatesToMerge } from './merging.ts'
import { adaptClipping } from './private-merge.ts'
import { uploadPath } from '../campaign/update-files.ts'

/** Longer than a slice of the merge. */
const LENGTH = 140_000
const LOCAL = { start: 10, end: 20 }
const NORM = 3
const NODES = { ...adaptiveClipping(NORM), guarantee: NODES_GUARANTEE }
const MULTIPLIERS = splitNodesNoise(NODES_GUARANTEE.noiseMultiplier)

let folder: string
let blobs: BlobStore
let campaigns = 0
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'private-merge-'))
  blobs = new BlobStore(folder)
  await blobs.open()
})
afterEach(() => rm(folder, { recursive: true, force: true }))

/** An update whose only nonzero value is the first. */
interface Sent {
  readonly first: number
  readonly samples?: number
  readonly norm?: number
}

interface Committed {
  readonly campaign: Campaign
  readonly round: Round
}

async function commit(
  protection: Protection,
  sent: readonly Sent[],
  strategy = '{"type":"FedAvg"}',
): Promise<Committed> {
  const plan = validateCampaignPlan(campaignPlan({ training: protectedTraining(protection, { strategy }) }))
  const campaign = await Campaign.create(join(folder, `campaign-${campaigns++}`), plan)
  const base = await blobs.hold(() => blobs.put(Buffer.alloc(4 * LENGTH)))
  await campaign.saveStart({
    baseVersion: 1,
    baseDigest: base.digest,
    graphs: { manifest: base },
    parameters: base,
    trainableCount: LENGTH,
    tensors: [{ shape: [LENGTH], trainable: true }],
    localRanges: [LOCAL],
  })
  const round = await Round.create(campaign.roundDirectory(1), {
    round: 1,
    attempt: 1,
    participants: [],
    minimumUpdates: 1,
    openedMs: 0,
    deadlineMs: 1,
    base,
    state: {},
    learningRate: 0.1,
    population: 2,
    clippingNorm: NORM,
  })
  campaign.add(round)
  const records = []
  for (const [index, { first, samples = 1, norm = Math.abs(first) }] of sent.entries()) {
    const bytes = Buffer.alloc(4 * LENGTH)
    bytes.writeFloatLE(first)
    const participant = `node-${index}`
    const digest = computeDigest(bytes)
    await mkdir(dirname(uploadPath(round.directory, participant, digest)), { recursive: true })
    await writeFile(uploadPath(round.directory, participant, digest), bytes)
    records.push({ participant, digest, size: bytes.length, samples, steps: 1, loss: 0, norm, acceptedMs: 0 })
  }
  await round.save('commit', buildCommit(records, 0))
  return { campaign, round }
}

const keyOf = (seed: number): Uint8Array => new Uint8Array(Uint32Array.of(seed, 0, 0, 0, 0, 0, 0, 0).buffer)

async function merge({ campaign, round }: Committed, seed = 1): Promise<Float32Array> {
  const context = { blobs, kernels, createNoiseKey: () => keyOf(seed) }
  const { parameters } = await blobs.hold(() => mergeRound(campaign, round, context))
  return new Float32Array(Uint8Array.from(await blobs.read(parameters.digest)).buffer)
}

const getDeviation = (values: ArrayLike<number>): number =>
  Math.sqrt(Array.from(values).reduce((sum, value) => sum + value * value, 0) / values.length)

describe('under Nodes', () => {
  it('the noise has the calibrated deviation, and spares local parameters', async () => {
    const merged = await merge(await commit(NODES, [{ first: 0 }, { first: 0 }]))
    expect(getDeviation(merged) / ((MULTIPLIERS.update * NORM) / 2)).toBeCloseTo(1, 2)
    expect([...merged.keys()].filter((index) => merged[index] === 0)).toEqual([
      10, 11, 12, 13, 14, 15, 16, 17, 18, 19,
    ])
  })

  it('a node moves the mean by at most the norm over the number of updates, whatever it claims', async () => {
    const [without] = await merge(await commit(NODES, [{ first: 1 }, { first: 0 }]))
    const [within] = await merge(await commit(NODES, [{ first: 1 }, { first: 1e30, samples: 1e9 }]))
    expect(within! - without!).toBeCloseTo(NORM / 2, 5)
  })

  it('the server step gets the noised mean', async () => {
    const plain = await merge(await commit(NODES, [{ first: 1 }]))
    const stepped = await merge(
      await commit(NODES, [{ first: 1 }], '{"type":"FedAvgM","serverLearningRate":2}'),
    )
    expect(stepped.every((value, index) => value === 2 * plain[index]!)).toBe(true)
  })

  it('a repeated merge reuses its key, but another set of updates never does', async () => {
    const committed = await commit(NODES, [{ first: 0 }, { first: 0 }])
    const first = await merge(committed, 1)
    const repeated = await merge(committed, 2)
    expect(Buffer.from(repeated.buffer).equals(Buffer.from(first.buffer))).toBe(true)
    const { closedMs, updates } = committed.round.commit as CommitRecord
    await committed.round.save('commit', { closedMs, updates: updates.slice(1) })
    expect((await merge(committed, 2))[0]).not.toBeCloseTo(2 * first[0]!, 2)
  })

  it('the count behind the next norm has the calibrated noise', async () => {
    const { campaign, round } = await commit(NODES, [{ first: 0 }])
    const [update] = (round.commit as CommitRecord).updates
    const updates = Array.from({ length: 100 }, (_, index) => ({ ...update!, norm: index < 50 ? 1 : 9 }))
    const errors = Array.from({ length: 2000 }, (_, seed) => {
      const noise = { key: keyOf(seed), multipliers: MULTIPLIERS, clippingNorm: NORM, updates: 100 }
      const committed = { attempt: round.attempt, commit: { closedMs: 0, updates } }
      return -2 * 100 * Math.log(adaptClipping(campaign.plan, committed, noise).nextClippingNorm! / NORM)
    })
    expect(getDeviation(errors) / (MULTIPLIERS.count / 2)).toBeCloseTo(1, 1)
  })
})

describe('with clipping', () => {
  it("an edge controller's sum has the factors and weights of the hub's merge", async () => {
    const sent = [{ first: 1 }, { first: -90, samples: 1000 }]
    const committed = await commit({ ...fixedClipping(NORM), maxSamples: 3 }, sent)
    const updates = updatesToMerge(committed.campaign, committed.round, { blobs, kernels })
    const slices: Buffer[] = []
    const write = (bytes: Uint8Array): Promise<void> => Promise.resolve(void slices.push(Buffer.from(bytes)))
    const weight = await sumUpdates({ updates, length: LENGTH, write })
    expect([slices[0]?.readFloatLE(), weight, (await merge(committed))[0]]).toEqual([1 - 3 * NORM, 4, -2])
  })

  it('an update that overflows when it is decoded adds nothing', async () => {
    const overflowed = { first: Infinity, norm: MAX_METRIC }
    expect((await merge(await commit(fixedClipping(NORM), [overflowed, { first: 1 }])))[0]).toBe(0.5)
    expect((await merge(await commit(fixedClipping(NORM), [overflowed])))[0]).toBe(0)
  })

  it('a round without a norm is not merged', async () => {
    const committed = await commit(fixedClipping(NORM), [{ first: 90 }])
    await committed.round.saveAttempt({ ...committed.round.attempt, clippingNorm: undefined })
    await expect(merge(committed)).rejects.toThrow('round 1 has no clipping norm')
  })
})
