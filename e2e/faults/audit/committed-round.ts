// One round of a real campaign without a network. Updates pass the hub's checks and are stored as usual, and the hub's
// own merge combines them. Only the merged parameters stay in memory instead of becoming a blob.
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { mergeInMemory, type TestUpdate } from '#federation/aggregation/testing/merging.ts'
import { decodeAll } from '#federation/codecs/reader.ts'
import { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import { buildCommit } from '#federation/coordinator/campaign/commit.ts'
import type { Round } from '#federation/coordinator/campaign/round.ts'
import { updateFilePath } from '#federation/coordinator/campaign/update-files.ts'
import { RequestError } from '#federation/coordinator/errors.ts'
import { chooseClippingNorm } from '#federation/coordinator/merging/influence.ts'
import { mergeRound, updatesToMerge } from '#federation/coordinator/merging/merging.ts'
import { NOISE_KEY_FILE } from '#federation/coordinator/merging/noise-key.ts'
import { adaptClipping, noiseSums, prepareNoise } from '#federation/coordinator/merging/private-merge.ts'
import { validateCampaignPlan } from '#federation/coordinator/plan/plan.ts'
import { BlobStore, type BlobReference } from '#federation/coordinator/store/blobs.ts'
import { campaignPlan } from '#federation/coordinator/testing/plans.ts'
import { protectedTraining } from '#federation/coordinator/testing/protection.ts'
import { acceptSpooled, createUpdateCandidate } from '#federation/coordinator/updates/candidate.ts'
import { createUpdateCheck } from '#federation/coordinator/updates/check-cache.ts'
import type { Protection } from '#federation/privacy/settings.ts'
import { loadKernels } from '#kernels/native-kernels.ts'
import { computeDigest } from '#util/digest.ts'

export interface NodeUpdate {
  readonly values: Float32Array
  readonly samples: number
}

export interface MergedRound {
  readonly parameters: Float32Array
  readonly nextClippingNorm: number | undefined
}

export interface RoundInputs {
  readonly protection: Protection | undefined
  /** The previous round's result, or the initial parameters. */
  readonly previous: MergedRound
  readonly updates: readonly NodeUpdate[]
}

const { kernels } = loadKernels()
const toBytes = (values: Float32Array) => new Uint8Array(values.buffer, values.byteOffset, values.byteLength)

class CapturingStore extends BlobStore {
  last = new Float32Array(0)

  override async write(produce: Parameters<BlobStore['write']>[0]): Promise<BlobReference> {
    const pieces: Buffer[] = []
    await produce(async (bytes) => Promise.resolve(void pieces.push(Buffer.from(bytes))))
    this.last = new Float32Array(Uint8Array.from(Buffer.concat(pieces)).buffer)
    return { digest: '', size: this.last.byteLength }
  }
}

export class CommittedRound implements AsyncDisposable {
  readonly #directory: string
  readonly #campaign: Campaign
  readonly #blobs: CapturingStore

  private constructor(directory: string, campaign: Campaign) {
    this.#directory = directory
    this.#campaign = campaign
    this.#blobs = new CapturingStore(directory)
  }

  static async create(inputs: RoundInputs): Promise<CommittedRound> {
    const directory = await mkdtemp(join(tmpdir(), 'tributary-round-'))
    const plan = campaignPlan(inputs.protection && { training: protectedTraining(inputs.protection) })
    const campaign = await Campaign.create(join(directory, 'campaign'), validateCampaignPlan(plan))
    const created = new CommittedRound(directory, campaign)
    await created.#open(inputs)
    for (const [index, update] of inputs.updates.entries()) await created.#submit(`node-${index}`, update)
    await created.#round.save('commit', buildCommit(campaign.counted.get(1).values(), 0))
    return created
  }

  get #round(): Round {
    return this.#campaign.current as Round
  }

  /** Each call is another world, in which the hub drew this noise key. */
  async merge(noiseKey?: Uint8Array): Promise<MergedRound> {
    await rm(join(this.#round.directory, NOISE_KEY_FILE), { force: true })
    const context = { blobs: this.#blobs, kernels, createNoiseKey: noiseKey && (() => noiseKey) }
    const { nextClippingNorm } = await mergeRound(this.#campaign, this.#round, context)
    return { parameters: this.#blobs.last, nextClippingNorm }
  }

  /**
   * Returns a function like `merge` that takes the same steps without files, which is many times as fast. It covers
   * a Nodes guarantee with a zero base, and the caller should compare some of its results with those of `merge`.
   */
  async load(): Promise<(noiseKey: Uint8Array) => Promise<MergedRound>> {
    const campaign = this.#campaign
    const round = this.#round
    const prepared = await prepareNoise(campaign, round)
    const { start } = campaign
    if (!prepared || !start) throw new Error('the campaign has no Nodes guarantee')
    const updates: TestUpdate[] = []
    for (const { open, ...update } of updatesToMerge(campaign, round, { blobs: this.#blobs, kernels }))
      updates.push({ ...update, values: await decodeAll(await open()) })
    return async (key) => {
      const noise = { ...prepared, key }
      const perturb = noiseSums(noise, start)
      const { parameters } = await mergeInMemory({ strategy: campaign.strategy, updates, kernels, perturb })
      return { parameters, nextClippingNorm: adaptClipping(campaign.plan, round, noise).nextClippingNorm }
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await rm(this.#directory, { recursive: true, force: true })
  }

  async #open({ previous, updates }: RoundInputs): Promise<void> {
    const store = new BlobStore(this.#directory)
    await store.open()
    const base = await store.put(toBytes(previous.parameters))
    const { length } = previous.parameters
    await this.#campaign.saveStart({
      baseVersion: 1,
      baseDigest: base.digest,
      graphs: { manifest: base },
      parameters: base,
      trainableCount: length,
      tensors: [{ shape: [length], trainable: true }],
      localRanges: [],
    })
    await this.#campaign.open({
      round: 1,
      attempt: 1,
      participants: updates.map((_, index) => `node-${index}`),
      minimumUpdates: 1,
      population: updates.length,
      openedMs: 0,
      deadlineMs: 1,
      base,
      state: {},
      learningRate: 0.1,
      ...chooseClippingNorm(this.#campaign.plan, undefined),
      ...(previous.nextClippingNorm !== undefined && { clippingNorm: previous.nextClippingNorm }),
    })
  }

  /** An update that the hub rejects is left out. */
  async #submit(participant: string, { values, samples }: NodeUpdate): Promise<void> {
    const round = this.#round
    const bytes = toBytes(values)
    const directory = round.uploadDirectory(participant)
    const digest = computeDigest(bytes)
    const transfer = { offset: 0, length: bytes.length, digest, parameters: round.attempt.base.digest }
    const target = { campaign: this.#campaign, round, participant, directory }
    const candidate = createUpdateCandidate(target, { ...transfer, samples, steps: 1, loss: 0 })
    const spooled = { path: updateFilePath(directory, digest), check: createUpdateCheck('Float32', kernels) }
    candidate.assertAcceptable()
    await mkdir(directory, { recursive: true })
    await writeFile(spooled.path, bytes)
    spooled.check.push(bytes)
    await acceptSpooled(candidate, spooled, { kernels, nowMs: () => 0 }).catch((error: unknown) => {
      if (!(error instanceof RequestError && error.reason === 'UpdateRefused')) throw error
    })
  }
}
