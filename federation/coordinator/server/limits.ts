// Connects the connection limits to metrics, and logs rejections at most once a minute.
import type { Logger } from 'pino'
import type { Clock } from '../clock.ts'
import { DEFAULT_PLACES, type ConnectionLimits, type Refusal } from './connections.ts'
import type { HubMetrics } from './metrics.ts'

const LOG_EVERY_MS = 60_000

interface Watchers {
  readonly metrics: Pick<HubMetrics, 'connections' | 'connectionsRefused'>
  readonly logger: Logger
  readonly clock: Clock
}

export function watchedLimits({ metrics, logger, clock }: Watchers, most = DEFAULT_PLACES): ConnectionLimits {
  let loggedMs = -Infinity
  const log = (reason: Refusal): void => {
    if (clock.now() - loggedMs < LOG_EVERY_MS) return
    loggedMs = clock.now()
    logger.warn(
      { reason, most },
      'connection limit reached; rejecting connections (more memory raises the limit)',
    )
  }
  return {
    most,
    onCount: (open) => metrics.connections.set(open),
    onRefused: (reason) => {
      metrics.connectionsRefused.inc({ reason })
      log(reason)
    },
  }
}
