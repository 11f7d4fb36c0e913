// Overloads a collector, measures its memory, and checks that it accounts for every message.
import { readFile } from 'node:fs/promises'
import { setTimeout as delay } from 'node:timers/promises'

import type { CollectorFixture } from '#edge-agent/testing/collector-fixture.ts'

export interface Load {
  readonly sent: number
  /** Total of stored, rejected, late and dropped messages that the collector reported to the hub. */
  readonly accounted: number
  readonly dropped: number
  /** Rows on disk. */
  readonly stored: number
  /** Peak resident memory of the process. */
  readonly megabytes: number
}

const TICK_MS = 10
const TIMEOUT_MS = 150_000

export async function loadCollector(
  fixture: CollectorFixture,
  { perSecond, seconds, payload }: { perSecond: number; seconds: number; payload: (n: number) => string },
): Promise<Load> {
  const collector = await fixture.startCollector()
  while (!collector.log().includes('"connected"')) await delay(TICK_MS)
  const startMs = performance.now()
  let sent = 0
  while (sent < perSecond * seconds) {
    const due = Math.min(perSecond * seconds, ((performance.now() - startMs) * perSecond) / 1000)
    while (sent < due) fixture.device.publish('plant/press/count', payload(++sent))
    await delay(TICK_MS)
  }
  // The collector reports to the hub once a minute.
  const endMs = performance.now() + TIMEOUT_MS
  while (fixture.processedCount < sent && performance.now() < endMs) await delay(TICK_MS)
  const status = await readFile(`/proc/${collector.pid}/status`, 'utf8')
  const kilobytes = Number(/^VmHWM:\s+(\d+) kB$/m.exec(status)?.[1])
  const result = {
    sent,
    accounted: fixture.processedCount,
    dropped: fixture.report?.sensors[0]?.dropped ?? 0,
    stored: fixture.counts().length,
    megabytes: (kilobytes * 1024) / 1e6,
  }
  await collector.kill('SIGTERM')
  return result
}
