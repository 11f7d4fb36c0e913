// A virtual device's side of secure aggregation: the training pod's steps, scheduled in virtual time. Only the masked
// update takes time and counts as traffic; keys and shares do not.
import { basename, dirname, join } from 'node:path'
import { type MaskingRecord, type Session, SessionStore } from '#edge-agent/trainer/masking/session.ts'
import {
  type MaskedUpload,
  type StepContext,
  type StepResult,
  takeStep,
} from '#edge-agent/trainer/masking/steps.ts'
import type { ClientState } from '#edge-agent/trainer/outbox/client-state.ts'
import type { FinishedUpdate } from '#edge-agent/trainer/outbox/outbox.ts'
import type { WithCryptography } from '#federation/privacy/masking/cryptography.ts'
import { getMaskEncoding } from '#federation/privacy/masking/integers.ts'
import { MaskingError } from '#federation/privacy/masking/messages.ts'
import type { Protection } from '#federation/privacy/settings.ts'
import type { Assignment, MaskTask, ParticipantMessage } from '#federation/wire/generated/tributary.ts'
import type { DeviceLink } from './device-link.ts'
import type { EventQueue } from './event-queue.ts'
import type { SimulatedSecrets } from './secrets.ts'
import { type Destination, submitMaskedUpdate, type Upload } from './upload.ts'

export interface MaskingParts extends WithCryptography {
  readonly node: string
  readonly uid: string
  readonly protection: Protection
  readonly minMembers: number
  readonly secrets: SimulatedSecrets
  readonly eventQueue: EventQueue
  readonly destination: () => Destination
  readonly updateFolder: string
  readonly link: DeviceLink
  readonly state: ClientState
  /** Sends the message, if there is one, and lets the hub process the change. */
  readonly report: (message?: ParticipantMessage) => Promise<void>
}

/** Keeps the masking session in memory instead of on disk, because a virtual device never restarts. */
class SimulatedStore extends SessionStore {
  readonly #parts: MaskingParts
  #record: MaskingRecord = { unmaskedRound: 0, session: undefined }

  constructor(parts: MaskingParts) {
    super(join(dirname(parts.updateFolder), 'masking', parts.node))
    this.#parts = parts
  }

  override read(): Promise<MaskingRecord> {
    return Promise.resolve(this.#record)
  }

  override save(session: Session): Promise<void> {
    const { round } = session.update
    // Of the session's secrets, only the rounding seed affects the result. Derive it, so that runs repeat exactly.
    const roundingSeed = this.#parts.secrets.derive('rounding', this.#parts.node, round).toString('base64url')
    this.#record = {
      unmaskedRound: Math.max(this.#record.unmaskedRound, session.survivors ? round : 0),
      session: { ...session, secrets: { ...session.secrets, roundingSeed } },
    }
    return Promise.resolve()
  }
}

const NEVER = new AbortController().signal

/** A pod reports a step that its rules forbid, and the group goes on without it. Other errors are bugs. */
function toFailure({ round }: MaskTask, error: unknown): StepResult {
  if (!(error instanceof MaskingError)) throw error
  return {
    message: {
      kind: { $case: 'failure', value: { round, reason: 'MaskingRejected', message: error.message } },
    },
  }
}

export class DeviceMasking {
  readonly #parts: MaskingParts
  readonly #context: StepContext
  #opened: Promise<void> | undefined
  #finished: FinishedUpdate | undefined
  #current: { readonly task: MaskTask; readonly key: string } | undefined
  #cancel = (): void => undefined

  constructor(parts: MaskingParts) {
    const { node, uid, protection, minMembers, secrets, updateFolder, cryptography } = parts
    this.#parts = parts
    this.#context = {
      campaign: uid,
      node,
      store: new SimulatedStore(parts),
      encoding: getMaskEncoding(protection),
      identitySecret: secrets.getIdentitySecret(node),
      operatorKey: secrets.certifier.publicKey,
      minMembers,
      cryptography,
      outbox: { path: ({ file }) => join(updateFolder, file) },
    }
  }

  /** The hub repeats its task on a new connection, and expects a new response. An upload just continues. */
  reconnect(): void {
    if (!this.#current?.task.shares || this.#current.task.survivors) this.#current = undefined
  }

  receive({ masking: task }: Assignment): void {
    const key = JSON.stringify(task)
    if (key === this.#current?.key) return
    this.#cancel()
    this.#current = task && { task, key }
    if (task) this.#start(task)
  }

  offer(
    { round, parameters, key, path, digest, size, samples, steps, loss, state }: Upload & { key: string },
    training: string,
  ): void {
    this.#finished = {
      training,
      round,
      parameters,
      key,
      file: basename(path),
      digest,
      size,
      samples,
      steps,
      loss,
      state,
    }
    if (this.#current && !this.#current.task.group) this.#start(this.#current.task)
  }

  #start(task: MaskTask): void {
    this.#schedule(this.#parts.eventQueue.now(), async () => {
      await (this.#opened ??= this.#context.store.open())
      const result = await takeStep(this.#context, task, this.#finished, NEVER).catch((error: unknown) =>
        toFailure(task, error),
      )
      if (!result) return
      if ('message' in result) await this.#parts.report(result.message)
      else this.#upload(result.upload)
    })
  }

  #upload(masked: MaskedUpload): void {
    const { node, link, state, destination, report } = this.#parts
    const { digest, round, state: vectors } = masked.update
    this.#schedule(link.startUpload(masked.size), async () => {
      link.finishUpload()
      if (vectors.length > 0) await state.commit(digest, round, vectors)
      await submitMaskedUpdate(destination(), node, masked)
      await report()
    })
  }

  #schedule(atMs: number, run: () => Promise<void>): void {
    this.#cancel()
    this.#cancel = this.#parts.eventQueue.add({ atMs, name: this.#parts.node, run })
  }
}
