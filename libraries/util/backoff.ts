// Capped exponential backoff. Jitter keeps clients from reconnecting all at once after a shared link fails.
import { sleep } from './sleep.ts'

export interface BackoffOptions {
  readonly initialMs: number
  readonly maximumMs: number
  /** A lower cap that applies until the delays since the last success add up to `forMs`. */
  readonly early?: { readonly maximumMs: number; readonly forMs: number }
}

/** A client reconnects within 5 s after its peer restarts. During a longer outage, the delays keep growing. */
export const RECONNECT_BACKOFF: BackoffOptions = {
  initialMs: 500,
  maximumMs: 30_000,
  early: { maximumMs: 5_000, forMs: 120_000 },
}

type Steps = Pick<BackoffOptions, 'initialMs' | 'maximumMs'>

/** Returns 50-100% of a base delay that doubles with each failure. `random` is uniform in [0, 1). */
export function backoffMs({ initialMs, maximumMs }: Steps, failures: number, random: number): number {
  const step = Math.min(initialMs * 2 ** Math.min(failures, 30), maximumMs)
  return Math.ceil(step * (0.5 + random / 2))
}

export class Backoff {
  readonly #options: BackoffOptions
  readonly #random: () => number
  #failures = 0
  #waitedMs = 0

  /** @param random uniform in [0, 1) */
  constructor(random: () => number, options: BackoffOptions = RECONNECT_BACKOFF) {
    this.#random = random
    this.#options = options
  }

  /** Returns the next delay in ms. A server-requested delay takes precedence, with up to 50% jitter added. */
  next(requestedMs?: number): number {
    if (requestedMs !== undefined) return Math.ceil(requestedMs * (1 + this.#random() / 2))
    const { initialMs, maximumMs, early } = this.#options
    const isEarly = early !== undefined && this.#waitedMs < early.forMs
    const steps = { initialMs, maximumMs: isEarly ? early.maximumMs : maximumMs }
    const waitMs = backoffMs(steps, this.#failures, this.#random())
    this.#failures += 1
    this.#waitedMs += waitMs
    return waitMs
  }

  /** Call after success or progress to restart from the initial delay. */
  reset(): void {
    this.#failures = 0
    this.#waitedMs = 0
  }

  async wait(signal: AbortSignal): Promise<number> {
    const milliseconds = this.next()
    await sleep(milliseconds, signal)
    return milliseconds
  }
}
