// Shows that init is listening.
import { setTimeout as sleep } from 'node:timers/promises'
import { formatDuration } from '#util/text/duration.ts'

export interface InitContext {
  readonly show: (text: string) => void
  readonly isTerminal: boolean
  /** Unix milliseconds. */
  readonly now: () => number
}

export interface Listening extends InitContext {
  readonly seconds: number
}

const CLEAR_LINE = '\r\u001b[K'

/** Calls `tick` once a second, which returns the progress so far, or undefined to stop early. */
export async function listenFor(
  address: string,
  { seconds, show, isTerminal }: Listening,
  tick: () => Promise<string | undefined> | string | undefined,
): Promise<void> {
  show(`Listening to ${address} for ${formatDuration(seconds)}.\n`)
  const startMs = performance.now()
  try {
    for (let second = 1; second <= seconds; second++) {
      await sleep(Math.max(0, startMs + second * 1000 - performance.now()))
      const progress = await tick()
      if (progress === undefined) break
      if (isTerminal) show(`${CLEAR_LINE}${second} of ${seconds} s: ${progress}`)
    }
  } finally {
    if (isTerminal) show(CLEAR_LINE)
  }
}
