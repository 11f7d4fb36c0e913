// Lets one reader work in each iteration of the event loop, in order of arrival. However many readers there are, the
// hub's other work therefore waits for one chunk at most.

export class Turns {
  readonly #waiting: (() => void)[] = []

  take(): Promise<void> {
    return new Promise((resolve) => {
      if (this.#waiting.push(resolve) === 1) setImmediate(this.#next)
    })
  }

  readonly #next = (): void => {
    this.#waiting.shift()?.()
    if (this.#waiting.length > 0) setImmediate(this.#next)
  }
}
