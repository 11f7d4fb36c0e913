// Entry point of the training pod. Network errors are retried until the campaign finishes or the pod is stopped.
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'

import { CrashJournal } from '#util/process/crash-journal.ts'
import { POD_FLAGS } from '#federation/wire/released-flags.ts'
import type { Protection } from '#federation/privacy/settings.ts'
import type { HubEndpoint } from '#federation/wire/endpoint.ts'
import { HubHttp } from '#federation/wire/transfer/http.ts'
import { Pacer } from '#federation/wire/transfer/pacer.ts'
import { VerifiedFiles } from '#federation/wire/verified-files.ts'

import { reclaimCachesOnFullDisk, removeCaches } from '../state-dir/cache-dir.ts'
import { waitForDeletion } from '../state-dir/deleted-dir.ts'
import { type HandoverSettings, HandoverState } from './handover/handover.ts'
import { ClientState } from './outbox/client-state.ts'
import type { Trainer, ModelFiles } from './jobs.ts'
import { type Masker, openMasker } from './masking/masker.ts'
import { UpdateResender } from './outbox/update-resender.ts'
import { JsonFile } from '#util/json-file.ts'
import { recoverLastUpdate } from './outbox/submit-update.ts'
import { Outbox } from './outbox/outbox.ts'
import { type ExecuteWork, Participant } from './participant/participant.ts'
import { isPrivate } from './privacy/disclosure.ts'
import { guardStream } from './privacy/guard-stream.ts'
import { PodPrivacy } from './privacy/pod-privacy.ts'
import { type BuiltinOptions, createBuiltinEngine } from './thread/builtin-engine.ts'
import { UnsettledUpdates } from './outbox/unsettled.ts'
import { type UplinkListener, Uplink } from './uplink/uplink.ts'
import { BaseComparison } from './participant/base-comparison.ts'
import { type WorkContext, executeWork } from './participant/execute-work.ts'
import { AcceptancesRecord, ParentRecord } from './state-files.ts'

export interface TrainOptions extends BuiltinOptions {
  /** Every pod connects to the hub first, and falls back to the hub when an edge controller fails. */
  readonly hub: HubEndpoint
  readonly campaign: string
  readonly node: string
  /** The directory that the pod shares with a container trainer. If absent, the built-in engine trains. */
  readonly trainerFolder?: string | undefined
  /** Bandwidth limit for transfers. */
  readonly bytesPerSecond?: number | undefined
  /** Replaces `bytesPerSecond` for downloads. */
  readonly downloadBytesPerSecond?: number | undefined
  /** Set if the agent serves this campaign's personalized models. */
  readonly handover?: HandoverSettings | undefined
  /** From the operator, not from the hub. */
  readonly protection?: Protection | undefined
  /** Whether the campaign is a retraining, which splits its newest samples in blocks. Also from the operator. */
  readonly retrains?: boolean | undefined
  /** Whether the node only evaluates. Also from the operator, so that no hub can make it train. */
  readonly isEvaluator?: boolean | undefined
  /** With secure aggregation: the public key that verifies the other members' certificates. */
  readonly operatorKey?: string | undefined
  /** Replaces both the built-in engine and a container trainer. */
  readonly engine?: Trainer<ModelFiles>
  /** Sees each assignment first. A site checks it against what its owner has approved. */
  readonly guardWork?: (execute: ExecuteWork) => ExecuteWork
  /** The `require.minCount` of a site's policy. */
  readonly minCount?: number | undefined
  readonly random: () => number
  /** Monotonic time in milliseconds. Defaults to `performance.now`. */
  readonly now?: () => number
  readonly signal: AbortSignal
}

/** Shorter than the pod's termination grace period. */
const LAST_UPDATE_TIMEOUT_MS = 5_000

/** Resolves with the reason once the campaign has finished. Rejects on abort. */
export async function runTraining(options: TrainOptions): Promise<string> {
  if (!isPrivate(options.protection)) return await participate(options)
  const privacy = new PodPrivacy(options.protection, options)
  return await participate({ ...options, log: privacy.log, dataLog: privacy.localLog }, privacy)
}

async function participate(options: TrainOptions, privacy?: PodPrivacy): Promise<string> {
  const { campaign, node, log, random } = options
  const { outbox, state, unsettled, memories, blobFolder, journal, folders } = await openStores(options)
  const { hub, now = () => performance.now() } = options
  const connect = createConnector(options)
  const uplink = await Uplink.open({ hub, connect, stateFile: memories.parent, log, random, now })
  reclaimCachesOnFullDisk(options.workFolder)
  const masker = await openMasker(options, { campaign, node, log, random, outbox, state, http: uplink })
  const opened = await openEngine(options, journal)
  const trainer = privacy?.guardEngine(opened) ?? opened
  const execute: ExecuteWork = async (work, key, signal) => {
    if (work.kind === 'train' && state instanceof HandoverState) await state.recordAssignment(work.value)
    return await executeWork(context, work, key, signal)
  }
  const participant = new Participant(guard(execute, outbox, options, privacy), log)
  const notify = participant.notify.bind(participant)
  const hasSeenController = () => uplink.hasSeenController
  const shared = { campaign, node, log, random, outbox, state, unsettled, masker }
  const files = { blobFolder, verified: new VerifiedFiles() }
  const shutdown = new AbortController()
  const signal = AbortSignal.any([options.signal, shutdown.signal])
  const resender = await UpdateResender.open({
    ...shared,
    stateFile: memories.acceptances,
    connect: () => connect(hub),
    signal,
  })
  const onAccepted = (round: number) => resender.markAccepted(round, uplink.controller)
  const reportKept = () => {
    if (uplink.hasSeenController) notify({ kind: { $case: 'kept', value: resender.listKept() } })
  }
  const recordUpdate = async () => await privacy?.recordUpdate(outbox)
  const callbacks = { notify, reportKept, onAccepted, hasSeenController, recordUpdate }
  const { minCount, isEvaluator } = options
  const comparison = options.protection?.guarantee ? undefined : new BaseComparison(options.historyDir)
  const settings = { retrains: splitsInBlocks(options), minCount, isEvaluator, comparison }
  const context: WorkContext = { ...shared, ...files, ...callbacks, ...settings, trainer, http: uplink }
  let isFinished = false
  try {
    const listener = createListener({ ...shared, participant, resender, hasSeenController }, options)
    const failures = [
      uplink.follow(guardStream(listener, options.protection), signal),
      failOnDeletion(folders, signal),
    ]
    const reason = await Promise.race([participant.finished, ...failures])
    if (options.handover) await handOverLastUpdate(context, participant)
    isFinished = true
    return reason
  } finally {
    await journal.close()
    shutdown.abort(new Error('the campaign is over'))
    participant.stop('the process is stopping')
    await trainer.close()
    // Wait for pending writes. Otherwise they could corrupt the state of the next pod that uses this directory.
    await Promise.all([participant.idle(), resender.idle(), masker?.close()])
    await Promise.all([memories.parent.flush(), memories.acceptances.flush()])
    // The directory may stay for days, but its copies of the data need not. The caller then empties the outbox.
    if (isFinished) await removeCaches(options.workFolder).then(recordUpdate)
  }
}

/** The blocks depend on all rows, which a Rows guarantee does not cover. */
function splitsInBlocks({ retrains, protection }: TrainOptions): boolean {
  return retrains === true && protection?.guarantee?.type !== 'Rows'
}

function guard(
  execute: ExecuteWork,
  outbox: Outbox,
  { guardWork }: TrainOptions,
  privacy?: PodPrivacy,
): ExecuteWork {
  const guarded = privacy?.guardWork(execute, outbox) ?? execute
  return guardWork?.(guarded) ?? guarded
}

/** The restarted process creates the subdirectories again. */
async function failOnDeletion(folders: readonly string[], signal: AbortSignal): Promise<never> {
  throw new Error(await waitForDeletion(folders, signal))
}

async function openEngine(options: TrainOptions, journal: CrashJournal): Promise<Trainer<ModelFiles>> {
  const { trainerFolder: folder, node, log, engine } = options
  if (engine) return engine
  if (folder === undefined) return createBuiltinEngine(options, journal)
  const { openContainerEngine } = await import('./container/container-trainer.ts')
  return await openContainerEngine({ folder, node, log })
}

/** The campaign can finish before the response to an accepted upload arrives. */
async function handOverLastUpdate(context: WorkContext, participant: Participant): Promise<void> {
  await participant.idle()
  await recoverLastUpdate(context, AbortSignal.timeout(LAST_UPDATE_TIMEOUT_MS)).catch((error: unknown) => {
    context.log.warn({ error: String(error) }, 'failed to check whether the last update was accepted')
  })
}

/** All connections share one rate limit. */
function createConnector({ bytesPerSecond, downloadBytesPerSecond }: TrainOptions) {
  const pacer = bytesPerSecond === undefined ? undefined : new Pacer(bytesPerSecond)
  return (endpoint: HubEndpoint) => new HubHttp(endpoint, { pacer, downloadBytesPerSecond })
}

async function openStores({ workFolder, campaign, handover, log }: TrainOptions) {
  const outbox = new Outbox(join(workFolder, 'outbox'))
  await outbox.open()
  const stateFolder = join(workFolder, 'state')
  const blobFolder = join(workFolder, 'blobs')
  const state = handover
    ? new HandoverState({ ...handover, campaign, stateFolder, blobFolder, log })
    : new ClientState(stateFolder, campaign)
  await state.open()
  const unsettledFolder = join(workFolder, 'unsettled')
  const unsettled = new UnsettledUpdates(unsettledFolder)
  await unsettled.open()
  await mkdir(blobFolder, { recursive: true })
  const memories = {
    parent: new JsonFile(workFolder, 'parent.json', ParentRecord, log),
    acceptances: new JsonFile(workFolder, 'acceptances.json', AcceptancesRecord, log),
  }
  const journal = await CrashJournal.open(join(workFolder, 'journal'), Date.now)
  const folders = [outbox.folder, stateFolder, unsettledFolder, blobFolder]
  return { outbox, state, unsettled, blobFolder, memories, journal, folders }
}

interface Parts {
  readonly participant: Participant
  readonly outbox: Outbox
  readonly unsettled: UnsettledUpdates
  readonly resender: UpdateResender
  readonly masker: Masker | undefined
  readonly hasSeenController: () => boolean
}

function createListener(
  { participant, outbox, unsettled, resender, masker, hasSeenController }: Parts,
  options: TrainOptions,
): UplinkListener {
  const { campaign, softwareVersion, trainerFolder, log } = options
  return {
    hello: () => {
      const newest = outbox.newestRound ?? 0
      const round = participant.trainingRound ?? newest
      return {
        campaign,
        softwareVersion,
        round,
        ...POD_FLAGS,
        ...(trainerFolder !== undefined && { hasTrainer: true }),
        ...(splitsInBlocks(options) && { retrains: true }),
        ...(options.isEvaluator && { isEvaluator: true }),
        ...(hasSeenController() && { kept: resender.listKept() }),
      }
    },
    attachStream: (send) => {
      participant.attachStream(send)
      masker?.attachStream(send)
    },
    receive: (assignment) => {
      participant.receive(assignment)
      masker?.receive(assignment)
    },
    settled: (round) => {
      resender.markSettled(round)
      unsettled.settle(round).catch((error: unknown) => {
        log.warn({ round, error: String(error) }, 'failed to delete updates of finalized rounds')
      })
    },
    wanted: (rounds) => resender.resend(rounds),
  }
}
