// Accepts only pointers that a trusted key signed for the pinned model, and never one older than the last accepted,
// also across restarts. The device's clock plays no part, because many devices start with a wrong one.
import type { KeyObject } from 'node:crypto'
import { join } from 'node:path'

import type { Logger } from 'pino'
import * as z from 'zod'

import { EnvelopeError } from '#federation/artifact/dsse.ts'
import type { ModelVersionManifest } from '#federation/artifact/manifest.ts'
import { type ModelPointer, verifyPointer } from '#federation/artifact/pointer.ts'
import { getErrorMessage } from '#util/errors.ts'
import { describeNewerFormat } from '#util/files/format-version.ts'
import { readRecord, tryReadRecord, writeRecord } from '#util/files/records.ts'

import { type ModelName, modelKey } from '../model-server/store/verify.ts'
import { OfferRejectedError } from './source.ts'

const FORMAT_VERSION = 1
const Marker = z.object({ formatVersion: z.int() })
/** The whole envelope is kept, so that a sequence stops counting once its key is no longer trusted. */
const PointerRecord = z.object({ formatVersion: z.literal(FORMAT_VERSION), envelope: z.string() })

export interface PointerGuardOptions {
  readonly stateFolder: string
  readonly model: ModelName
  readonly keys: readonly KeyObject[]
  /** The stored version. If the record is lost, its signing time is the oldest sequence that is accepted. */
  readonly installed: Pick<ModelVersionManifest, 'created' | 'model'> | undefined
  readonly log: Pick<Logger, 'warn'>
}

export class PointerGuard {
  readonly #options: PointerGuardOptions
  readonly #file: string
  #last: ModelPointer | undefined
  #savedEnvelope = ''
  /** Set if a newer release wrote the record. Replacing that record would lose its sequence. */
  #newerFormat: string | undefined

  private constructor(options: PointerGuardOptions) {
    this.#options = options
    this.#file = join(options.stateFolder, 'pointer.json')
  }

  static async open(options: PointerGuardOptions): Promise<PointerGuard> {
    const guard = new PointerGuard(options)
    await guard.#load()
    return guard
  }

  get last(): ModelPointer | undefined {
    return this.#last
  }

  /** Resolves once the pointer is on disk, so that no version is installed ahead of its sequence. */
  async accept(bytes: Uint8Array): Promise<ModelPointer> {
    if (this.#newerFormat !== undefined) throw new Error(this.#newerFormat)
    const pointer = this.#verify(bytes)
    this.#assertNotReplayed(pointer)
    this.#last = pointer
    const envelope = Buffer.from(bytes).toString()
    if (envelope !== this.#savedEnvelope)
      await writeRecord(this.#file, { formatVersion: FORMAT_VERSION, envelope })
    this.#savedEnvelope = envelope
    return pointer
  }

  async #load(): Promise<void> {
    const { installed, log } = this.#options
    const found = (await tryReadRecord(this.#file, Marker))?.formatVersion ?? FORMAT_VERSION
    if (found > FORMAT_VERSION) {
      this.#newerFormat = `${this.#file}: ${describeNewerFormat(found)}`
      return
    }
    const warn = (detail: string): void =>
      log.warn(
        { file: this.#file, detail, notBefore: installed?.created },
        'the last sequence is unknown; accepting any pointer that was signed after the stored version',
      )
    try {
      const record = await readRecord(this.#file, PointerRecord)
      if (record) {
        this.#last = this.#verify(Buffer.from(record.envelope))
        this.#savedEnvelope = record.envelope
      } else if (installed) warn('the file is missing')
    } catch (error) {
      warn(getErrorMessage(error))
    }
  }

  #verify(bytes: Uint8Array): ModelPointer {
    const { keys, model } = this.#options
    try {
      const pointer = verifyPointer(bytes, keys)
      if (modelKey(pointer) === modelKey(model)) return pointer
      const message = `the pointer is for the model ${modelKey(pointer)}, expected ${modelKey(model)}`
      throw new OfferRejectedError('PointerMismatch', message)
    } catch (error) {
      if (error instanceof EnvelopeError) throw new OfferRejectedError('PointerUntrusted', error.message)
      throw error
    }
  }

  #assertNotReplayed(pointer: ModelPointer): void {
    const { installed } = this.#options
    const last = this.#last
    const offered = `the pointer to version ${pointer.version} has the sequence ${pointer.sequence}`
    if (last) {
      const isSame = pointer.sequence === last.sequence && pointer.manifest.digest === last.manifest.digest
      if (isSame || pointer.sequence > last.sequence) return
      const accepted = `this device has accepted ${last.sequence} (version ${last.version})`
      throw new OfferRejectedError('PointerReplayed', `${offered}, but ${accepted}`)
    }
    if (!installed || pointer.model.digest === installed.model.digest) return
    // A sequence is at least the time of its signing, in milliseconds.
    if (pointer.sequence >= Date.parse(installed.created)) return
    const stored = `the stored version was signed later, at ${installed.created}`
    throw new OfferRejectedError('PointerReplayed', `${offered}, but ${stored}`)
  }
}
