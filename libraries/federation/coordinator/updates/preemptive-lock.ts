// A per-key lock in which the newest caller wins. It asks the current holder to stop and waits for the release.
export class PreemptiveLock {
  readonly #holders = new Map<string, { stop: () => void; ended: Promise<unknown> }>()

  /** @param stop asks `work` to end early; called at most once, when another caller requests the key */
  async run<T>(key: string, stop: () => void, work: () => Promise<T>): Promise<T> {
    const before = this.#holders.get(key)
    before?.stop()
    const result = Promise.resolve(before?.ended).then(work)
    const holder = { stop, ended: result.catch(() => undefined) }
    this.#holders.set(key, holder)
    try {
      return await result
    } finally {
      if (this.#holders.get(key) === holder) this.#holders.delete(key)
    }
  }
}
