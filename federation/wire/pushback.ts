// When a server that is full wants to be asked again. It says so by gRPC's trailer or HTTP's header, and clients wait that
// long, and up to half as long again so that a crowd does not return in step.
import type { IncomingMessage } from 'node:http'

import { PUSHBACK_TRAILER } from './names.ts'

/** A server that asks for more is not believed. */
const LONGEST_MS = 10 * 60_000

/** An HTTP answer with a time to come back. */
export class TurnedAway extends Error {
  override readonly name = 'TurnedAway'
  readonly waitMs: number

  constructor(message: string, waitMs: number) {
    super(message)
    this.waitMs = waitMs
  }
}

/** The error for an answer that another attempt may mend. */
export function errorOfAnswer(message: string, { headers }: Pick<IncomingMessage, 'headers'>): Error {
  const seconds = headers['retry-after']
  return seconds !== undefined && /^\d{1,6}$/.test(seconds)
    ? new TurnedAway(message, Number(seconds) * 1000)
    : new Error(message)
}

/**
 * The wait that the server asked for by this error; undefined when it asked for none.
 * @param random uniform in [0, 1)
 */
export function pushbackMs(error: Error, random: number): number | undefined {
  const asked = error instanceof TurnedAway ? error.waitMs : trailerMs(error)
  return asked === undefined ? undefined : Math.ceil(Math.min(asked, LONGEST_MS) * (1 + random / 2))
}

function trailerMs(error: Error): number | undefined {
  const { metadata } = error as Partial<{ metadata: { get: (key: string) => unknown[] } }>
  const value = metadata?.get(PUSHBACK_TRAILER)[0]
  return typeof value === 'string' && /^\d{1,9}$/.test(value) ? Number(value) : undefined
}
