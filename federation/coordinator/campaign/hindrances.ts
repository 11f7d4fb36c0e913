// Transient problems that currently block a campaign. Failed work is retried, so each one clears on its own.
import { giveBackAll } from '../store/full-disk.ts'

export interface Hindrance {
  readonly reason: string
  readonly message: string
}

/** Updates are being rejected because the disk is full. */
export interface Shortage {
  /** Free bytes required to clear the shortage. */
  readonly needed: number
  readonly free: () => Promise<number>
  readonly message: string
}

export class Hindrances {
  readonly #onChange: () => void
  /** Why the last runner pass failed. */
  #failedPass: Hindrance | undefined
  #shortage: Shortage | undefined
  /** Why publishing the newest round's parameters failed. */
  #unpublished: Hindrance | undefined

  constructor(onChange: () => void) {
    this.#onChange = onChange
  }

  get worst(): Hindrance | undefined {
    const full = this.#shortage && { reason: 'DiskFull', message: this.#shortage.message }
    return this.#failedPass ?? full ?? this.#unpublished
  }

  passFailed(why: Hindrance | undefined): void {
    if (this.#failedPass?.reason === why?.reason) return
    this.#failedPass = why
    this.#onChange()
  }

  /** Does not notify observers, because the operator gets the error in the response to its publish call. */
  notPublished(why: Hindrance | undefined): void {
    this.#unpublished = why
  }

  shortOf(shortage: Shortage): void {
    if (this.#shortage && this.#shortage.needed >= shortage.needed) return
    this.#shortage = shortage
    this.#onChange()
  }

  /** Rechecks free space and returns whether updates are still being rejected. */
  async isShort(): Promise<boolean> {
    if (!this.#shortage) return false
    const { needed, free } = this.#shortage
    if ((await free()) < needed) {
      await giveBackAll()
      if ((await free()) < needed) return true
    }
    this.#shortage = undefined
    this.#onChange()
    return false
  }
}
