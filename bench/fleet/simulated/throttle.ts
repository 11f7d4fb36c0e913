// Limits how many agents in a worker connect or download at once. Without the limit, thousands of agents in one process
// would compete for the CPU, miss the hub's pings and reconnect forever.
import { ConcurrencyLimiter } from '#federation/coordinator/server/concurrency-limiter.ts'
import { Backoff } from '#util/backoff.ts'
import { sleep } from '#util/sleep.ts'
import { keepStreamOpen, type StreamOptions } from '#federation/wire/stream.ts'
import { pushbackMs } from '#federation/wire/pushback.ts'

export const AGENT_LIMITER = new ConcurrencyLimiter({ running: 100, waiting: Infinity, waitMs: 3_600_000 })

/** Like keepStreamOpen, but each attempt holds a limiter slot until the hub responds or the attempt fails. */
export async function keepOpenThrottled<Request, Response>(
  stream: StreamOptions<Request, Response>,
): Promise<never> {
  const backoff = new Backoff(stream.random)
  for (;;) {
    const responded = Promise.withResolvers<undefined>()
    const failed = Promise.withResolvers<Error>()
    const abort = new AbortController()
    await AGENT_LIMITER.run(async () => {
      const onMessage = (message: Response): void => {
        responded.resolve(undefined)
        backoff.reset()
        stream.onMessage(message)
      }
      keepStreamOpen({ ...stream, onMessage, onRetry: failed.resolve, signal: abort.signal }).catch(
        failed.resolve,
      )
      await Promise.race([responded.promise, failed.promise])
    })
    const error = await failed.promise
    abort.abort()
    const waitMs = backoff.next(pushbackMs(error))
    stream.onRetry(error, waitMs)
    await sleep(waitMs, stream.signal)
  }
}
