// Delivers a pod's updates under secure aggregation. It follows the hub's masking task independently of the pod's work,
// because a group outlives attempts. The plain update stays in the outbox, and only its masked form is uploaded.
import { getMaskEncoding } from '#federation/privacy/masking/integers.ts'
import { MaskingError } from '#federation/privacy/masking/messages.ts'
import { getMasking, type Protection } from '#federation/privacy/settings.ts'
import type { Assignment, MaskTask, ParticipantMessage } from '#federation/wire/generated/tributary.ts'
import { toTrainingFailure, TrainingFailure } from '#federation/wire/training-failures.ts'
import { uploadUpdate } from '#federation/wire/transfer/upload.ts'
import { describeDataFreeError } from '#util/redact-errors.ts'
import { SerialQueue } from '#util/serial-queue.ts'

import { readIdentitySecret } from '../../state-dir/identity.ts'
import type { FinishedUpdate } from '../outbox/outbox.ts'
import { retryLogger, type SendContext } from '../outbox/submit-update.ts'
import { SessionStore } from './session.ts'
import { type MaskedUpload, type StepContext, takeStep } from './steps.ts'

export interface MaskingOptions {
  readonly workFolder: string
  readonly protection?: Protection | undefined
  /** The public key that verifies the other members' certificates. Required with secure aggregation. */
  readonly operatorKey?: string | undefined
}

type Delivery = Pick<SendContext, 'campaign' | 'node' | 'http' | 'outbox' | 'state' | 'log' | 'random'>

/** Returns undefined without secure aggregation. */
export async function openMasker(options: MaskingOptions, delivery: Delivery): Promise<Masker | undefined> {
  const { workFolder, protection, operatorKey } = options
  const { minMembers } = getMasking(protection) ?? {}
  if (!protection || minMembers === undefined) return undefined
  if (operatorKey === undefined) throw new Error("secure aggregation needs the operator's public key")
  const identitySecret = await readIdentitySecret(workFolder)
  const store = new SessionStore(workFolder)
  await store.open()
  const encoding = getMaskEncoding(protection)
  return new Masker({ ...delivery, identitySecret, operatorKey, minMembers, encoding, store })
}

export class Masker {
  readonly #context: Delivery & StepContext
  /** Steps read and write one record, so they never overlap. */
  readonly #queue = new SerialQueue()
  #send: (message: ParticipantMessage) => void = () => {}
  #finished: FinishedUpdate | undefined
  #current: { readonly task: MaskTask; readonly key: string; readonly over: AbortController } | undefined

  constructor(context: Delivery & StepContext) {
    this.#context = context
  }

  /** The hub acknowledges nothing, so the task that it repeats on a new stream is answered again. */
  attachStream(send: (message: ParticipantMessage) => void): void {
    this.#send = send
    this.#cancel()
  }

  receive({ masking: task, kind }: Assignment): void {
    // A new deadline means a new attempt, in which a failed step is retried.
    const key = JSON.stringify([task, kind?.$case === 'train' && kind.value.deadlineUnixMs])
    if (key === this.#current?.key) return
    this.#cancel()
    if (task) this.#start(task, key)
  }

  /** Call once the update for the current assignment is durable in the outbox. */
  offer(update: FinishedUpdate): void {
    this.#finished = update
    // eslint-disable-next-line typescript/prefer-optional-chain -- with ?. the condition would be false without a task
    if (!this.#current || this.#current.task.group) return
    const { task, key } = this.#current
    this.#cancel()
    this.#start(task, key)
  }

  /** Resolves once no step can write to disk any more. */
  async close(): Promise<void> {
    this.#cancel()
    await this.#queue.idle()
  }

  #cancel(): void {
    this.#current?.over.abort(new Error('the masking task changed'))
    this.#current = undefined
  }

  #start(task: MaskTask, key: string): void {
    const over = new AbortController()
    this.#current = { task, key, over }
    this.#queue.add(async () => await this.#run(task, over.signal))
  }

  /** Never rejects: an error becomes a failure message, on which the group goes on without this node. */
  async #run(task: MaskTask, signal: AbortSignal): Promise<void> {
    try {
      signal.throwIfAborted()
      const result = await takeStep(this.#context, task, this.#finished, signal)
      signal.throwIfAborted()
      if (!result) return
      if ('message' in result) this.#send(result.message)
      else await this.#upload(result.upload, signal)
    } catch (error) {
      if (signal.aborted) return
      const { round } = task
      const { reason, message } =
        error instanceof MaskingError
          ? new TrainingFailure('MaskingRejected', error.message)
          : toTrainingFailure(error, describeDataFreeError)
      this.#context.log.error({ round, reason, detail: message }, 'secure aggregation step failed')
      this.#send({ kind: { $case: 'failure', value: { round, reason, message: message.slice(0, 1024) } } })
    }
  }

  async #upload({ update, ...masked }: MaskedUpload, signal: AbortSignal): Promise<void> {
    const { campaign, node, http, state, random, log } = this.#context
    const { round, parameters } = update
    // A sum can include this update without the pod learning so, and asking would reveal the plain update's digest.
    // So the local state advances now. No strategy that allows masks needs it to match what the hub has counted.
    if (update.state.length > 0) await state.commit(update.digest, round, update.state)
    const outcome = await uploadUpdate(
      { campaign, round, participant: node, parameters, ...masked },
      { http, signal, random, onRetry: retryLogger(log, 'masked update upload') },
    )
    if (outcome.kind === 'refused')
      throw new TrainingFailure('UpdateRefused', `${outcome.reason}: ${outcome.detail}`)
    log.info({ round, group: masked.group, ...outcome }, 'masked update upload finished')
  }
}
