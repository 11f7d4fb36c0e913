// Reports open and rejected connections as metrics. Logs rejections at most once a minute.
import type { Logger } from 'pino'
import type { WallClock } from '#util/clock.ts'
import { DEFAULT_MAX_CONNECTIONS, type ConnectionLimits, type RejectionReason } from './connections.ts'
import type { HubMetrics } from './metrics.ts'

const LOG_EVERY_MS = 60_000

interface Instrumentation {
  readonly metrics: Pick<HubMetrics, 'connections' | 'connectionsRefused'>
  readonly logger: Logger
  readonly clock: WallClock
}

export function createConnectionLimits(
  { metrics, logger, clock }: Instrumentation,
  maxConnections = DEFAULT_MAX_CONNECTIONS,
): ConnectionLimits {
  let loggedMs = -Infinity
  const log = (reason: RejectionReason): void => {
    if (clock.now() - loggedMs < LOG_EVERY_MS) return
    loggedMs = clock.now()
    logger.warn(
      { reason, most: maxConnections },
      'connection limit reached; rejecting connections (more memory raises the limit)',
    )
  }
  return {
    maxConnections,
    onCount: (open) => metrics.connections.set(open),
    onRejected: (reason) => {
      metrics.connectionsRefused.inc({ reason })
      log(reason)
    },
  }
}
