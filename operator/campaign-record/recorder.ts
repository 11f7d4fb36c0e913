// Decides when a campaign's record is written: every 30 s while rounds finish, when the campaign ends, and before the
// hub deletes its rounds. A failure becomes a Warning event, and never stops training or delays a deletion for long.
import { getRecordName } from '#crds/campaign-record/identity.ts'
import { getErrorMessage } from '#util/errors.ts'
import { hasForeignStatus } from '../federated-round/restore/restore.ts'
import { HubError } from '../hub-client/rpc.ts'
import type { ReadonlyCache } from '../kube/cache.ts'
import type { ReconcileResult } from '../kube/controller.ts'
import { ApiError, isConflict } from '../kube/errors.ts'
import type { EventRecorder } from '../kube/events.ts'
import type { Logger, ObjectRef } from '../kube/types.ts'
import { federatedRounds, type FederatedRoundResource } from '../runtime/custom-resources.ts'
import { ensureDeclaredStatus } from '../runtime/declared-status.ts'
import { hasEnded, toObserved } from '../runtime/views.ts'
import type { RecordSummary } from './summary.ts'
import { getRecordRef, getWait, isFinal, WRITE_INTERVAL_MS } from './writer.ts'
import type { RecordWriter, WriterContext } from './writer.ts'

/** How long failed writes may delay a deletion. */
const DELETION_GRACE_MS = 20_000
/** After an error that only an administrator can fix. */
const SLOW_RETRY_MS = 60_000

export interface RecorderContext extends WriterContext {
  readonly campaigns: ReadonlyCache<FederatedRoundResource>
  /** Stays empty while the CRD is missing. */
  readonly records: ReadonlyCache<RecordSummary>
  readonly writer: RecordWriter
  readonly events: EventRecorder
  readonly log: Logger
}

interface Memory {
  attemptedMs?: number
  /** The state of the campaign that the last successful write covers. */
  written?: string
  failingSinceMs?: number
  /** Set after the last write, or once a deletion has given up. */
  isFinished?: boolean
}

export class Recorder {
  readonly #context: RecorderContext
  /** By campaign UID. It only saves requests: a new leader starts from the records. */
  readonly #memory = new Map<string, Memory>()

  constructor(context: RecorderContext) {
    this.#context = context
  }

  async reconcile(ref: ObjectRef): Promise<ReconcileResult> {
    const campaign = this.#context.campaigns.get(ref)
    if (!campaign || campaign.metadata.deletionTimestamp !== undefined) return {}
    try {
      return await (hasEnded(campaign) ? this.#recordEnd(campaign) : this.#recordProgress(campaign))
    } catch (error) {
      if (!isConflict(error) && !isHubDown(error)) this.#warn(campaign, error)
      if (isPermanent(error)) return { requeueAfterMs: SLOW_RETRY_MS }
      throw error
    }
  }

  /** Call before the hub deletes the campaign, and before its finalizer is removed. Throws to request a retry. */
  async beforeDeletion(ref: ObjectRef & { uid: string }, isHubReachable: boolean): Promise<void> {
    const { campaigns, writer } = this.#context
    const campaign = campaigns.get(ref)
    if (campaign?.metadata.uid !== ref.uid || campaign.status?.record !== undefined) return
    const memory = this.#remember(ref.uid)
    if (memory.isFinished || isRestoredMidway(campaign)) return
    try {
      await writer.write(campaign, isHubReachable ? 'hub' : 'status')
    } catch (error) {
      if (this.#shouldRetry(memory, error)) throw error
      this.#warn(campaign, error)
      await writer.write(campaign, 'status').catch(() => undefined)
    }
    memory.isFinished = true
  }

  /** Call before the hub deletes a campaign whose FederatedRound is already gone. Throws to request a retry. */
  async beforeOrphanDeletion(orphan: ObjectRef & { uid: string }): Promise<void> {
    try {
      await this.#context.writer.close(getRecordRef({ metadata: orphan }))
    } catch (error) {
      if (this.#shouldRetry(this.#remember(orphan.uid), error)) throw error
      this.#context.log.warn(
        { ...orphan, err: error },
        'failed to record the last rounds of a deleted campaign',
      )
    }
    this.forget(orphan.uid)
  }

  forget(uid: string): void {
    this.#memory.delete(uid)
  }

  async #recordProgress(campaign: FederatedRoundResource): Promise<ReconcileResult> {
    const { metadata, status = {} } = campaign
    const [newest] = status.history ?? []
    if (!newest || isRestoredMidway(campaign)) return {}
    const memory = this.#remember(metadata.uid ?? '')
    const state = [metadata.generation, newest.round, status.modelVersion].join()
    if (memory.written === state) return {}
    const nowMs = this.#context.clock.now()
    const waitMs = getWait(memory.attemptedMs ?? nowMs - WRITE_INTERVAL_MS, nowMs)
    if (waitMs > 0) return { requeueAfterMs: waitMs }
    memory.attemptedMs = nowMs
    const remainingMs = await this.#context.writer.write(campaign)
    if (remainingMs === undefined) memory.written = state
    else memory.attemptedMs = nowMs + remainingMs - WRITE_INTERVAL_MS
    return { requeueAfterMs: remainingMs }
  }

  async #recordEnd(campaign: FederatedRoundResource): Promise<ReconcileResult> {
    const { records, writer } = this.#context
    if (campaign.status?.record !== undefined) {
      // A restore may have brought back an earlier state of the record.
      const record = records.get(getRecordRef(campaign))
      if (record && !isFinal(record)) await writer.write(campaign)
      return {}
    }
    // Without this, a status that cannot be written would make each retry recreate a pruned record.
    const memory = this.#remember(campaign.metadata.uid ?? '')
    if (!memory.isFinished) await writer.write(campaign)
    memory.isFinished = true
    const status = { ...campaign.status, record: getRecordName(campaign) }
    await ensureDeclaredStatus(this.#context, federatedRounds, campaign, status)
    return {}
  }

  #remember(uid: string): Memory {
    return this.#memory.getOrInsert(uid, {})
  }

  #shouldRetry(memory: Memory, error: unknown): boolean {
    const nowMs = this.#context.clock.monotonic()
    memory.failingSinceMs ??= nowMs
    return !isPermanent(error) && nowMs - memory.failingSinceMs < DELETION_GRACE_MS
  }

  #warn(campaign: FederatedRoundResource, error: unknown): void {
    const { events, log } = this.#context
    const cause =
      error instanceof ApiError && error.isNotFound && !this.#context.records.synced
        ? "the cluster lacks the CustomResourceDefinition campaignrecords.tributary.dev: apply this release's CRDs"
        : getErrorMessage(error)
    const note = `cannot write the CampaignRecord: ${cause}`
    const { namespace, name } = campaign.metadata
    log.warn({ namespace, name }, note)
    events.record(campaign, { type: 'Warning', reason: 'RecordNotWritten', note })
  }
}

/** The status shows the rounds of the original, which this campaign will not continue. */
const isRestoredMidway = (campaign: FederatedRoundResource): boolean =>
  !hasEnded(campaign) && hasForeignStatus(toObserved(campaign))

/** The campaign's conditions already report this. */
const isHubDown = (error: unknown): boolean => error instanceof HubError && error.isUnreachable

/** A missing CRD, missing permission, an exhausted quota, a namespace being deleted, or a rejected record. */
const isPermanent = (error: unknown): boolean =>
  error instanceof ApiError && [400, 403, 404, 413, 422].includes(error.status)
