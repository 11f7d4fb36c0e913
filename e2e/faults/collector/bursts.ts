// Publishes QoS 1 messages at full speed. By default, the broker drops messages if the collector is slow.
import { setTimeout as delay } from 'node:timers/promises'

import { CollectorFixture } from '#edge-agent/testing/collector-fixture.ts'

const BURST = 1_000
/** If no new row is stored for this long, the remaining messages count as lost. */
const QUIET_MS = 10_000

export async function sendBursts(sent: number): Promise<{ sent: number; stored: number; perSecond: number }> {
  const fixture = await CollectorFixture.create([])
  try {
    const collector = await fixture.startCollector()
    while (!collector.log().includes('"connected"')) await delay(10)
    const startMs = performance.now()
    for (let first = 0; first < sent; first += BURST) {
      const payloads = Array.from({ length: BURST }, (_, index) => `{"count":${first + index}}`)
      await Promise.all(
        payloads.map(
          async (payload) => await fixture.device.publishAsync('plant/press/count', payload, { qos: 1 }),
        ),
      )
    }
    let stored = 0
    let lastRowAt = performance.now()
    while (stored < sent && performance.now() - lastRowAt < QUIET_MS) {
      await delay(250)
      const { length } = fixture.counts()
      if (length > stored) [stored, lastRowAt] = [length, performance.now()]
    }
    return { sent, stored, perSecond: (1000 * stored) / (lastRowAt - startMs) }
  } finally {
    await fixture.dispose()
  }
}
