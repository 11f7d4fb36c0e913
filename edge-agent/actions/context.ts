// What every edge command gets from the program.
import type { Logger } from 'pino'

import packageDescription from '../../package.json' with { type: 'json' }

export interface Dependencies {
  /** The entry file for worker threads and child processes, each of which runs one of EDGE_ROLES. */
  readonly entry: URL
  readonly environment: Readonly<Record<string, string | undefined>>
  readonly now: () => number
  /** Uniform in [0, 1). */
  readonly random: () => number
}

export interface Context extends Dependencies {
  readonly log: Logger
  /** Aborted to shut the process down, for example on a signal or an expired token. */
  readonly shutdown: AbortController
}

export const softwareVersion = packageDescription.version
