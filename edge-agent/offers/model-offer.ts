// Follows the version of one model that the agent serves, and announces it.
import type { Logger } from 'pino'

import type { OfferReport } from '#federation/wire/generated/tributary.ts'

import type { ModelName } from '../model-server/store/verify.ts'
import type { Announcer } from './announcer.ts'
import {
  formatAnnouncement,
  type Offer,
  type OfferedFile,
  OfferError,
  type OfferSource,
  readOffer,
} from './offer.ts'

interface ModelOfferOptions {
  readonly model: ModelName
  readonly source: OfferSource
  readonly announcer: Announcer
  /** The URLs of the open ports, and why another port is not open. */
  readonly ports: { readonly urls: readonly string[]; readonly problem: OfferError | undefined }
  readonly log: Logger
}

export class ModelOffer {
  readonly #options: ModelOfferOptions
  #offer: Offer | undefined
  #report: OfferReport

  constructor(options: ModelOfferOptions) {
    this.#options = options
    this.#report = { name: options.model.name, version: 0, problemReason: '', problemMessage: '' }
  }

  /** Only the current version's. A device that is downloading another must not finish: it may be rolled back. */
  get files(): OfferedFile[] {
    return this.#offer ? [this.#offer.manifest, this.#offer.tflite] : []
  }

  get report(): OfferReport {
    return this.#report
  }

  /** Never rejects. */
  async update(): Promise<void> {
    const { model, announcer, ports, log } = this.#options
    let problem = (await this.#refresh()) ?? ports.problem
    const offer = ports.urls.length > 0 ? this.#offer : undefined
    let version = 0
    try {
      if (await announcer.announce(offer ? formatAnnouncement(offer, ports.urls) : ''))
        version = offer?.version ?? 0
    } catch (error) {
      problem ??= toOfferError(error)
    }
    const { reason: problemReason = '', message: problemMessage = '' } = problem ?? {}
    const report = { name: model.name, version, problemReason, problemMessage }
    if (JSON.stringify(report) === JSON.stringify(this.#report)) return
    this.#report = report
    if (problem)
      log.warn(
        { ...model, version, reason: problemReason, problem: problemMessage },
        'model offer is failing',
      )
    else if (version > 0) log.info({ ...model, version }, 'announced version to microcontrollers')
  }

  async #refresh(): Promise<OfferError | undefined> {
    try {
      this.#offer = await readOffer(this.#options.source, this.#options.model, this.#offer)
      return undefined
    } catch (error) {
      const problem = toOfferError(error)
      // An agent that restarts will serve the same version again.
      if (problem.reason !== 'AgentUnreachable') this.#offer = undefined
      return problem
    }
  }
}

function toOfferError(error: unknown): OfferError {
  return error instanceof OfferError ? error : new OfferError('AgentUnreachable', String(error))
}
