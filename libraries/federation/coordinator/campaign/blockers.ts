// Transient problems that block a campaign. Failed operations are retried, so the problems clear on their own.
import { reclaimSpace } from '#util/files/reclaim-space.ts'

export interface Blocker {
  readonly reason: string
  readonly message: string
}

/** Updates are being rejected because the disk is full. */
export interface DiskShortage {
  /** Free bytes required to clear the shortage. */
  readonly needed: number
  readonly free: () => Promise<number>
  readonly message: string
}

export class Blockers {
  readonly #onChange: () => void
  /** Why the runner's last reconcile failed. */
  #passFailure: Blocker | undefined
  #shortage: DiskShortage | undefined
  /** The reason that the newest round's parameters could not be published. */
  #publishFailure: Blocker | undefined

  constructor(onChange: () => void) {
    this.#onChange = onChange
  }

  get current(): Blocker | undefined {
    const full = this.#shortage && { reason: 'DiskFull', message: this.#shortage.message }
    return this.#passFailure ?? full ?? this.#publishFailure
  }

  setPassFailure(blocker: Blocker | undefined): void {
    if (this.#passFailure?.reason === blocker?.reason) return
    this.#passFailure = blocker
    this.#onChange()
  }

  /** Does not notify observers, because the operator gets the error in the response to its publish call. */
  setPublishFailure(blocker: Blocker | undefined): void {
    this.#publishFailure = blocker
  }

  reportShortage(shortage: DiskShortage): void {
    if (this.#shortage && this.#shortage.needed >= shortage.needed) return
    this.#shortage = shortage
    this.#onChange()
  }

  /** Rechecks free space and returns whether updates are still being rejected. */
  async isDiskFull(): Promise<boolean> {
    if (!this.#shortage) return false
    const { needed, free } = this.#shortage
    if ((await free()) < needed) {
      await reclaimSpace()
      if ((await free()) < needed) return true
    }
    this.#shortage = undefined
    this.#onChange()
    return false
  }
}
