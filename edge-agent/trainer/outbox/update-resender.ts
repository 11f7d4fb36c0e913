// Resends the updates that the hub requests after losing an edge controller. Uses a separate background connection to
// the hub, because the pod usually talks to another controller by then.
import { SerialQueue } from '#util/serial-queue.ts'
import type { ControllerReference, KeptUpdates } from '#federation/wire/generated/tributary.ts'
import type { HubHttp } from '#federation/wire/transfer/http.ts'

import type { JsonFile } from '#util/json-file.ts'
import type { Outbox } from './outbox.ts'
import { type SendContext, submitUpdate } from './submit-update.ts'
import type { StoredUpdate, UnsettledUpdates } from './unsettled.ts'
import type { AcceptancesRecord } from '../state-files.ts'

export interface UpdateResenderContext extends Omit<SendContext, 'http' | 'onAccepted'> {
  /** Connects to the hub. */
  readonly connect: () => HubHttp
  readonly outbox: Outbox
  readonly unsettled: UnsettledUpdates
  readonly stateFile: JsonFile<AcceptancesRecord>
  /** Aborts the upload in progress. */
  readonly signal: AbortSignal
}

export class UpdateResender {
  readonly #context: UpdateResenderContext
  /** The controller that accepted each round's update. */
  readonly #acceptedBy: Map<number, ControllerReference>
  /** The rounds that are already queued for resending. The hub repeats its request until it has the update. */
  readonly #requested = new Set<number>()
  #inFlight: { readonly round: number; readonly over: AbortController } | undefined
  readonly #queue = new SerialQueue()

  static async open(context: UpdateResenderContext): Promise<UpdateResender> {
    return new UpdateResender(context, await context.stateFile.read())
  }

  private constructor(context: UpdateResenderContext, acceptances: AcceptancesRecord = []) {
    this.#context = context
    this.#acceptedBy = new Map(acceptances)
  }

  /** Lists all stored updates, accepted or not. */
  listKept(): KeptUpdates {
    const { outbox, unsettled } = this.#context
    const rounds = new Set([
      ...unsettled.rounds,
      ...(outbox.newestRound === undefined ? [] : [outbox.newestRound]),
    ])
    return { updates: [...rounds].map((round) => ({ round, acceptedBy: this.#acceptedBy.get(round) })) }
  }

  /** `by` is the accepting controller, or undefined for the hub. */
  markAccepted(round: number, by: ControllerReference | undefined): void {
    if (by) this.#acceptedBy.set(round, by)
    else this.#acceptedBy.delete(round)
    this.#persist()
  }

  /** Forgets rounds up to and including this one, and aborts any upload for them. */
  markSettled(settledRound: number): void {
    for (const round of this.#acceptedBy.keys()) if (round <= settledRound) this.#acceptedBy.delete(round)
    this.#persist()
    if (this.#inFlight && this.#inFlight.round <= settledRound)
      this.#inFlight.over.abort(new Error('the round is settled'))
  }

  resend(rounds: readonly number[]): void {
    for (const round of rounds) {
      if (this.#requested.has(round)) continue
      this.#requested.add(round)
      this.#queue.add(async () => await this.#resend(round))
    }
  }

  async idle(): Promise<void> {
    await this.#queue.idle()
  }

  #persist(): void {
    this.#context.stateFile.save([...this.#acceptedBy])
  }

  /** Never rejects, because nothing awaits it. */
  async #resend(round: number): Promise<void> {
    const { connect, log } = this.#context
    const over = new AbortController()
    const signal = AbortSignal.any([this.#context.signal, over.signal])
    const http = connect()
    this.#inFlight = { round, over }
    try {
      const stored = await this.#find(round)
      const onAccepted = () => this.markAccepted(round, undefined)
      if (stored)
        await submitUpdate({ ...this.#context, http, onAccepted }, { ...stored, neverSent: false }, signal)
      else log.warn({ round }, 'update requested by the hub is no longer stored')
    } catch (error) {
      if (!signal.aborted) log.warn({ round, error: String(error) }, 'failed to resend update to the hub')
    } finally {
      this.#inFlight = undefined
      http.destroy()
    }
  }

  /** The outbox may replace its update at any time, so first link that update into `unsettled`. */
  async #find(round: number): Promise<StoredUpdate | undefined> {
    const { outbox, unsettled, log } = this.#context
    const newest = await outbox.newest()
    if (newest?.round === round) {
      await unsettled.store({ update: newest, path: outbox.path(newest) }).catch((error: unknown) => {
        log.info({ round, error: String(error) }, 'failed to prepare an update for resending')
      })
    }
    return await unsettled.find(round)
  }
}
