// Counts what is open, in total and for each owner.

export class Slots<Owner> {
  readonly #taken = new Map<Owner, number>()
  readonly #limits: { readonly total: number; readonly each: number }
  #total = 0

  constructor(limits: { total: number; each: number }) {
    this.#limits = limits
  }

  /** Returns the function that frees the slot, which must be called once, or the limit that has been reached. */
  take(owner: Owner): (() => void) | 'total' | 'each' {
    if ((this.#taken.get(owner) ?? 0) >= this.#limits.each) return 'each'
    if (this.#total >= this.#limits.total) return 'total'
    this.#add(owner, 1)
    return () => this.#add(owner, -1)
  }

  #add(owner: Owner, change: number): void {
    const count = (this.#taken.get(owner) ?? 0) + change
    this.#total += change
    if (count === 0) this.#taken.delete(owner)
    else this.#taken.set(owner, count)
  }
}
