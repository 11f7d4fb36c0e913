// Kills a collector at random while a device publishes a counter. Detects lost, repeated or reordered values.
import { setTimeout as delay } from 'node:timers/promises'

import type { CollectorFixture } from '#edge-agent/testing/collector-fixture.ts'

export interface KillStats {
  kills: number
  /** Values that were on disk before a kill and missing after it. */
  lost: number
  doubled: number
  /** Gaps in the sequence stored by a single collector process. */
  gaps: number
  /** Maximum age of the newest persisted value at the time of a kill. */
  longestLossMs: number
}

const PUBLISH_INTERVAL_MS = 5
/** Long enough for two database commits. */
const MAX_LIFETIME_MS = 2_500

export async function killCollectors(fixture: CollectorFixture, killCount: number): Promise<KillStats> {
  const sentMs: number[] = []
  const counting = setInterval(() => {
    fixture.device.publish('plant/press/count', `{"count":${sentMs.length}}`)
    sentMs.push(performance.now())
  }, PUBLISH_INTERVAL_MS)
  const stats: KillStats = { kills: 0, lost: 0, doubled: 0, gaps: 0, longestLossMs: 0 }
  let persisted: number[] = []
  try {
    while (stats.kills < killCount) {
      const firstNumber = sentMs.length
      const collector = await fixture.startCollector()
      while (fixture.counts().length === persisted.length) await delay(50)
      await delay(Math.random() * MAX_LIFETIME_MS)
      const before = fixture.counts()
      const killedMs = performance.now()
      await collector.kill('SIGKILL')
      const after = fixture.counts()
      // Skip older values: the persistent MQTT session may redeliver one message from before the previous kill.
      const own = after.slice(persisted.length).filter((number) => number >= firstNumber)
      stats.kills += 1
      stats.lost += before.filter((number, index) => after[index] !== number).length
      stats.doubled += after.length - new Set(after).size
      stats.gaps += own.filter((number, index) => index > 0 && number !== (own[index - 1] ?? 0) + 1).length
      stats.longestLossMs = Math.max(stats.longestLossMs, killedMs - (sentMs[own.at(-1) ?? 0] ?? 0))
      persisted = after
    }
  } finally {
    clearInterval(counting)
  }
  return stats
}
