// Delivers a round's updates to the hub: offer the members, drop those already counted, sum the rest, and upload the
// sum until the hub responds. Each step is persisted before the next, so the same bytes are resent after a crash. An
// unreachable hub is retried indefinitely while rounds continue. Only the hub decides what is late.
import type { Logger } from 'pino'

import type { Kernels } from '#kernels/kernels.ts'
import { SumOverflowError, sumUpdates } from '#federation/aggregation/partial-sum.ts'
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import { getUpdateFormat } from '#federation/coordinator/campaign/codec.ts'
import {
  IntegerOverflowError,
  SUM_OVERFLOW,
  sumIntegers,
} from '#federation/coordinator/merging/integer-sum.ts'
import { updatesToMerge } from '#federation/coordinator/merging/merging.ts'
import { describeLargestUpdate } from '#federation/coordinator/summary/largest-update.ts'
import type { Round } from '#federation/coordinator/campaign/round.ts'
import { dropCommittedBytes } from '#federation/coordinator/merging/cleanup.ts'
import { toRequestError } from '#federation/coordinator/errors.ts'
import type { BlobStore } from '#federation/coordinator/store/blobs.ts'
import type { SpareFiles } from '#federation/coordinator/store/spare-files.ts'
import { Backoff, type BackoffOptions } from '#util/backoff.ts'
import { getErrorMessage } from '#util/errors.ts'
import { toBytes } from '#util/typed-arrays.ts'
import type { WallClock } from '#util/clock.ts'
import { getErrorReason } from '#federation/wire/channel.ts'
import type { IntermediateOffer, OfferAnswer } from '#federation/wire/generated/tributary.ts'
import type { Sender } from '#federation/wire/transfer/http.ts'
import { EPOCH_FENCED } from '#federation/wire/protocol.ts'
import { type UploadOutcome, uploadUpdate } from '#federation/wire/transfer/upload.ts'

import { type Batch, loadOrCreateBatches, toMembers, deferToNextBatch } from './batches.ts'
import { CONTROLLER_KILLED, type CrashGuard } from './crash-guard.ts'
import { type Delivered, isFinal, type Offer, type Sum } from './outgoing-sum.ts'
import type { Problem } from './zone-report.ts'

export interface Hub extends Sender {
  offer(offer: IntermediateOffer, signal: AbortSignal): Promise<OfferAnswer>
}

export interface DeliveryContext {
  readonly zone: string
  readonly hub: Hub
  readonly blobs: BlobStore
  readonly spares: SpareFiles
  readonly kernels: Kernels
  readonly crashGuard: CrashGuard
  readonly clock: WallClock
  readonly logger: Logger
  /** The newest round whose result is final at the hub. No sum is needed for it or for earlier rounds. */
  readonly settledRound: () => number
  /** Uniform in [0, 1). */
  readonly random: () => number
  readonly backoff?: BackoffOptions | undefined
  /** Called when the hub reports that another controller has replaced this one. */
  readonly onFenced: (detail: string) => void
}

type DeliveryResult = Pick<Delivered, 'outcome' | 'detail'>

interface PendingUpload {
  readonly offer: Offer
  readonly sum: Sum
  readonly path: string
}

const REOFFER_REASONS = new Set(['MembersCounted', 'OfferUnknown'])

export class Delivery {
  readonly #campaign: Campaign
  readonly #context: DeliveryContext
  #running: Promise<void> | undefined
  #isDirty = false
  problem: Problem | undefined

  constructor(campaign: Campaign, context: DeliveryContext) {
    this.#campaign = campaign
    this.#context = context
  }

  /** Starts a delivery run. Calls made during a run are coalesced into one follow-up run. */
  trigger(): void {
    this.#isDirty = true
    this.#running ??= this.#run().finally(() => {
      this.#running = undefined
    })
  }

  async idle(): Promise<void> {
    await this.#running
  }

  async #run(): Promise<void> {
    const { signal } = this.#campaign
    const backoff = new Backoff(this.#context.random, this.#context.backoff)
    await Promise.resolve()
    while (this.#isDirty && !signal.aborted) {
      this.#isDirty = false
      const { failure, newest } = await this.#deliverAll()
      this.#setProblem(failure ?? toProblem(newest))
      if (!failure) continue
      this.#isDirty = true
      await backoff.wait(signal).catch(() => undefined)
    }
  }

  #setProblem(problem: Problem | undefined): void {
    if (this.problem?.reason === problem?.reason || this.#campaign.signal.aborted) return
    this.problem = problem
    this.#campaign.changed()
  }

  /** Delivers each round independently, so a failing round does not block other rounds. */
  async #deliverAll(): Promise<{ failure: Problem | undefined; newest: Delivered | undefined }> {
    const rounds = [...this.#campaign.rounds.values()].sort((a, b) => a.number - b.number)
    let failure: Problem | undefined
    let newest: Delivered | undefined
    for (const round of rounds) {
      try {
        newest = (await this.#deliverRound(round)) ?? newest
      } catch (error) {
        if (this.#campaign.signal.aborted) break
        failure ??= this.#describeFailure(round, error)
      }
    }
    return { failure, newest }
  }

  #describeFailure({ number: round }: Round, error: unknown): Problem {
    const message = getErrorMessage(error)
    this.#context.logger.warn({ round, error: message }, 'failed to deliver the zone sum; retrying')
    const own = toRequestError(error, `the edge controller of ${this.#context.zone}`)
    if (own.kind === 'diskFull' || own.reason === CONTROLLER_KILLED)
      return { reason: own.reason, message: own.message }
    return { reason: 'ParentUnreachable', message }
  }

  /** Returns the outcome of the round's newest batch. */
  async #deliverRound(round: Round): Promise<Delivered | undefined> {
    const batches = await loadOrCreateBatches(this.#campaign, round, this.#context.clock.now())
    const isSettled = round.number <= this.#context.settledRound()
    for (const batch of batches) await (isSettled ? this.#settle(round, batch) : this.#deliver(batch))
    if (isSettled && batches.length > 0) await round.dropUpdateBytes(this.#context.spares)
    return await batches.at(-1)?.outgoing.readDelivered()
  }

  async #settle(round: Round, batch: Batch): Promise<void> {
    const { outgoing } = batch
    if (!(await outgoing.readDelivered())) {
      await this.#recordDropped(round, batch)
      await this.#saveDelivered(batch, { outcome: 'settled', detail: '' })
    }
    await outgoing.dropBytes()
  }

  /** Records updates that were accepted here but never reached the hub. The hub then reports them as dropped. */
  async #recordDropped(round: Round, { commit }: Batch): Promise<void> {
    await this.#campaign.locked(async () => {
      for (const { participant } of commit.updates) await round.addDropped({ participant })
    })
  }

  async #deliver(batch: Batch): Promise<void> {
    const before = await batch.outgoing.readDelivered()
    if (before && !shouldReoffer(before, batch)) return
    const result = await this.#send(batch)
    if (result) await this.#saveDelivered(batch, result)
    else this.#isDirty = true
  }

  async #saveDelivered(batch: Batch, result: DeliveryResult): Promise<void> {
    const { number, attempt, outgoing } = batch
    const { spares, logger } = this.#context
    const delivered = { ...result, attempt: attempt.attempt }
    await outgoing.saveDelivered(delivered)
    // If the process crashes here, the leftover files are deleted once the round is final at the hub.
    if (isFinal(delivered)) {
      await dropCommittedBytes(this.#campaign, batch, spares)
      await outgoing.dropBytes()
    }
    logger.info({ round: number, ...result }, 'finished delivering the zone sum')
    this.#campaign.changed()
  }

  /** Returns undefined if delivery must restart with a new offer. */
  async #send(batch: Batch): Promise<DeliveryResult | undefined> {
    const { outgoing } = batch
    const offer = (await outgoing.readOffer()) ?? (await this.#offer(batch))
    if (!offer || 'outcome' in offer) return offer
    const onError = (error: unknown): DeliveryResult => handleDivergence(error, batch)
    const sum = (await outgoing.readSum()) ?? (await this.#sum(batch, offer).catch(onError))
    if ('outcome' in sum) return sum
    const outcome = await this.#upload(batch, {
      offer,
      sum,
      path: (await outgoing.openStore()).path(sum.digest),
    })
    if (outcome.kind !== 'refused')
      return { outcome: outcome.kind, detail: 'detail' in outcome ? outcome.detail : '' }
    if (outcome.reason === EPOCH_FENCED) this.#context.onFenced(outcome.detail)
    if (!REOFFER_REASONS.has(outcome.reason))
      return { outcome: 'refused', detail: `${outcome.reason}: ${outcome.detail}` }
    await outgoing.withdraw()
    return undefined
  }

  /** Offers the updates that the hub still lacks. Returns undefined if some updates move to the next batch. */
  async #offer(batch: Batch): Promise<Offer | DeliveryResult | undefined> {
    const { number: round, commit, outgoing } = batch
    const { zone: tier, hub } = this.#context
    const { uid, signal } = this.#campaign
    const counted = new Set<string>()
    for (;;) {
      const members = toMembers(commit, counted)
      if (members.length === 0) return { outcome: 'nothing', detail: 'all members are already counted' }
      const answer = await hub.offer({ campaign: uid, tier, round, members }, signal).catch(handleRoundClosed)
      if (!('offerDigest' in answer)) return answer
      if (answer.counted.length === 0) {
        const offer = { members, digest: answer.offerDigest }
        await outgoing.saveOffer(offer)
        return offer
      }
      if (answer.apart.length > 0 && (await deferToNextBatch(batch, answer.apart))) return undefined
      const size = counted.size
      for (const node of answer.counted) counted.add(node)
      if (counted.size === size) throw new Error('the hub reported members as counted that were not offered')
    }
  }

  async #sum(batch: Batch, { members }: Offer): Promise<Sum> {
    const { blobs, kernels, crashGuard } = this.#context
    const campaign = this.#campaign
    const { type, sumBytes } = getUpdateFormat(campaign, batch)
    const own = await batch.outgoing.openStore()
    const wanted = new Set(members.map(({ node }) => node))
    const offered = batch.commit.updates.filter(({ participant }) => wanted.has(participant))
    const round = { ...batch, commit: { ...batch.commit, updates: offered } }
    const sum = await crashGuard(`adding up updates of ${sumBytes} bytes`, async () => {
      if (type === 'Int32') return await own.put(toBytes(await sumIntegers(campaign, round)))
      const updates = updatesToMerge(campaign, round, { blobs, kernels })
      const length = sumBytes / Float32Array.BYTES_PER_ELEMENT
      return await own.write(async (write) => {
        await sumUpdates({ updates, length, write, kernels, signal: campaign.signal })
      })
    })
    await batch.outgoing.saveSum(sum)
    return sum
  }

  async #upload(
    { number, attempt }: Batch,
    { offer, sum: { digest, size }, path }: PendingUpload,
  ): Promise<UploadOutcome> {
    const { zone: participant, hub, random, backoff, logger } = this.#context
    const { uid: campaign, signal } = this.#campaign
    return await uploadUpdate(
      {
        campaign,
        round: number,
        participant,
        digest,
        size,
        members: offer.digest,
        path,
        parameters: attempt.base.digest,
      },
      {
        http: hub,
        signal,
        random,
        backoff,
        onRetry: (error, waitMs) => {
          logger.warn({ error: error.message, waitMs }, 'failed to upload the zone sum; retrying')
          this.#setProblem({ reason: 'ParentUnreachable', message: error.message })
        },
      },
    )
  }
}

/** Divergence is reported until a later sum succeeds. */
function toProblem(newest: Delivered | undefined): Problem | undefined {
  if (newest?.outcome === 'overflowed') return { reason: SUM_OVERFLOW, message: newest.detail }
  return newest?.outcome === 'diverged' ? { reason: 'SumDiverged', message: newest.detail } : undefined
}

/** Divergence is final: summing the same updates again would give the same values. */
function handleDivergence(error: unknown, { commit }: Batch): DeliveryResult {
  if (error instanceof IntegerOverflowError) return { outcome: 'overflowed', detail: error.message }
  if (!(error instanceof SumOverflowError)) throw error
  return { outcome: 'diverged', detail: error.message + describeLargestUpdate(commit.updates) }
}

/** A sum that was rejected as late is offered again if the round has a new attempt. */
function shouldReoffer(before: Delivered, { attempt }: Batch): boolean {
  return before.outcome === 'late' && before.attempt < attempt.attempt
}

/** Other errors are rethrown, so the delivery is retried. */
function handleRoundClosed(error: unknown): DeliveryResult {
  if (getErrorReason(error) === 'RoundClosed') {
    return { outcome: 'late', detail: getErrorMessage(error) }
  }
  throw error
}
