// Runs steps in order. The goals of a failed step count as unmeasured. Restarts a crashed hub or operator.
import { setTimeout as sleep } from 'node:timers/promises'
import type { Install } from '#e2e/faults/idle/install.ts'
import { formatRow, row } from '#build/report/rows.ts'
import type { Row } from '#build/report/rows.ts'
import { getErrorMessage } from '#util/errors.ts'

/** An upper bound on a measured value. */
export interface Goal {
  readonly name: string
  readonly goal: number
  readonly unit: string
}

/** One measurement per goal of a step. */
export type Measurements = readonly { readonly value: number; readonly note: string }[]

export class Steps {
  readonly rows: Row[] = []
  readonly #install: Install

  constructor(install: Install) {
    this.#install = install
  }

  async run(goals: readonly Goal[], work: () => Promise<Measurements>): Promise<void> {
    const abort = new AbortController()
    const result = await Promise.race([work(), this.#rejectOnExit(abort.signal)]).catch((error: unknown) =>
      getErrorMessage(error),
    )
    abort.abort()
    for (const [index, goal] of goals.entries()) {
      const figure = typeof result === 'string' ? { value: null, note: result } : result[index]
      const measured = row({ ...goal, direction: 'atMost', ...(figure ?? { value: null }) })
      process.stdout.write(`${formatRow(measured)}\n`)
      this.rows.push(measured)
    }
    for (const part of this.#install.ended()) await this.#install.restart(part)
  }

  /** Rejects when the hub or operator exits, because the step could then never finish. */
  async #rejectOnExit(signal: AbortSignal): Promise<never> {
    while (this.#install.ended().length === 0) await sleep(500, undefined, { signal })
    throw new Error(`the ${this.#install.ended().join(' and ')} was killed`)
  }
}
