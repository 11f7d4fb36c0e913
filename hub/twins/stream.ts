// Keeps a stream of server-sent events going: wakes it for changes, sends heartbeats, and verifies the caller again.
import type { WallClock } from '#util/clock.ts'
import { Latch } from '#util/latch.ts'
import { sleep, sleepUnlessAborted } from '#util/sleep.ts'
import { generateEvents, type Source } from './chunks.ts'
import type { Pass } from './gate.ts'
import type { TwinsApiMetrics } from './metrics.ts'
import type { Reply } from './reply.ts'
import type { TwinScope } from './store/twin.ts'

export const HEARTBEAT_MS = 15_000
export const RECHECK_MS = 5_000
/** Changes that follow each other within this time share a write. */
const GATHER_MS = 50

interface StreamRequest {
  readonly scope: TwinScope
  readonly lastEventId: string | undefined
  readonly pass: Pass
}

/** Ends only by rejecting: with the TwinsError to tell the caller, or because the reply has stopped. */
export async function serveStream(
  source: Source & { readonly metrics: TwinsApiMetrics },
  reply: Reply,
  { scope, lastEventId, pass }: StreamRequest,
): Promise<void> {
  const { metrics, clock } = source
  const onSnapshot = (cause: string): void => metrics.snapshots.inc({ cause })
  const events = generateEvents(source, scope, { lastEventId, onSnapshot })
  reply.beginStream()
  metrics.streams.inc()
  const changed = new Latch()
  const unsubscribe = source.store.subscribe((namespace) => {
    if (namespace === scope.namespace) changed.open()
  })
  reply.signal.addEventListener('abort', () => {
    unsubscribe()
    metrics.streams.dec()
    metrics.streamsEnded.inc({ reason: reply.outcome })
  })
  await Promise.race([forward(reply, events, changed), verify(reply, pass, clock), beat(reply, clock)])
}

async function forward(reply: Reply, events: Iterator<string>, changed: Latch): Promise<never> {
  for (;;) {
    changed.close()
    await reply.send(events)
    await sleep(GATHER_MS, reply.signal)
    await changed.wait(reply.signal)
  }
}

async function verify({ signal }: Reply, pass: Pass, clock: WallClock): Promise<never> {
  for (;;) {
    const remainingMs = (pass.user.expiresMs ?? Infinity) - clock.now()
    await sleepUnlessAborted(Math.max(1, Math.min(RECHECK_MS, remainingMs)), signal, clock)
    signal.throwIfAborted()
    await pass.recheck()
  }
}

async function beat(reply: Reply, clock: WallClock): Promise<void> {
  while (!reply.signal.aborted) {
    await sleepUnlessAborted(HEARTBEAT_MS, reply.signal, clock)
    reply.sendHeartbeat()
  }
}
