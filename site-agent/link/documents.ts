// Keeps the newest documents of the operator on disk. The owner's fingerprint is the only root of trust, so a site
// that has missed a whole rotation can still learn the new keys.
import { readFile } from 'node:fs/promises'
import { isDeepStrictEqual } from 'node:util'
import { getPublicKey } from '#federation/privacy/masking/keys.ts'
import {
  type Orders,
  type SiteTrust,
  getFingerprint,
  peekDocument,
  verifyDocument,
} from '#federation/sites/documents.ts'
import { ignoreMissing } from '#util/files/disk-errors.ts'
import { writeFileDurably } from '#util/files/records.ts'
import { Refusal } from '../refusal.ts'
import type { SiteIdentity, SitePaths } from '../state.ts'

export class CenterDocuments {
  trust: SiteTrust | undefined
  orders: Orders | undefined
  readonly #paths: SitePaths
  readonly #fingerprint: string
  readonly #siteKey: string
  #unstored: string | undefined

  constructor(paths: SitePaths, fingerprint: string, { secret }: SiteIdentity) {
    this.#paths = paths
    this.#fingerprint = fingerprint
    this.#siteKey = getPublicKey('Ed25519', secret)
  }

  /** Ignores the documents of another fingerprint, which the owner no longer trusts. */
  async load(): Promise<void> {
    const read = async (path: string): Promise<string> =>
      (await readFile(path, 'utf8').catch(ignoreMissing)) ?? ''
    this.trust = this.#verifyTrust(await read(this.#paths.trust))
    this.orders = this.#verifyOrders(await read(this.#paths.orders))
  }

  async acceptTrust(text: string): Promise<void> {
    const trust = this.#verifyTrust(text)
    if (!trust)
      throw new Refusal('the server is not the center that --trust names; ask the center for its fingerprint')
    if (isDeepStrictEqual({ ...trust, serial: 0 }, { ...this.trust, serial: 0 })) return
    if (trust.serial <= (this.trust?.serial ?? -1))
      throw new Refusal('the hub sent keys that the center has since replaced')
    await writeFileDurably(this.#paths.trust, text)
    this.trust = trust
  }

  /** Orders apply before they are stored, because the end of a campaign may be what frees a full disk. */
  acceptOrders(text: string): void {
    const orders = this.#verifyOrders(text)
    if (!orders)
      throw new Refusal(
        'the hub sent assignments that the operator has not signed for this site, or in a newer format',
      )
    if (isDeepStrictEqual(orders, this.orders)) return
    if (orders.serial <= (this.orders?.serial ?? -1))
      throw new Refusal('the hub sent assignments that the operator has since replaced')
    this.orders = orders
    this.#unstored = text
  }

  async store(): Promise<void> {
    const text = this.#unstored
    if (text !== undefined) await writeFileDurably(this.#paths.orders, text)
    if (text === this.#unstored) this.#unstored = undefined
  }

  #verifyTrust(text: string): SiteTrust | undefined {
    const key = peekDocument('trust', text)?.operatorKey ?? ''
    return getFingerprint(key) === this.#fingerprint ? verifyDocument('trust', text, key) : undefined
  }

  #verifyOrders(text: string): Orders | undefined {
    const orders = this.trust && verifyDocument('orders', text, this.trust.operatorKey)
    return orders?.siteKey === this.#siteKey ? orders : undefined
  }
}
