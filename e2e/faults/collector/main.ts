/*
 * Tests how collectors handle kills, ten times the rated load, invalid messages and a frozen OPC UA server. Usage: node
 * e2e/faults/collector/main.ts [--out FILE]
 */
import { report, row } from '#build/report/rows.ts'
import { CollectorFixture } from '#edge-agent/testing/collector-fixture.ts'
import { restartUnderTraffic } from '#edge-agent/testing/collector-restarts.ts'

import { sendBursts } from './bursts.ts'
import { measureHungPlc } from './hung-plc.ts'
import { killCollectors } from './kills.ts'
import { loadCollector } from './load.ts'

const PER_SECOND = 10_000
const INVALID_PAYLOADS = ['{"count":', 'text', '{"count":"text"}', '{"other":1}', '[]', 'null', '\0']

const kills = await withFixture(async (fixture) => await killCollectors(fixture, 200))
const restarts = Array.from({ length: 60 }, (_, index) => ({
  signal: index % 3 === 0 ? ('SIGTERM' as const) : ('SIGKILL' as const),
  afterMs: Math.random() * 2_500,
}))
const { sent, rows, sums } = await withFixture(
  async (fixture) => await restartUnderTraffic(fixture, restarts),
)
const bursts = await sendBursts(100_000)
const load = await withFixture(
  async (fixture) =>
    await loadCollector(fixture, { perSecond: PER_SECOND, seconds: 60, payload: (n) => `{"count":${n}}` }),
)
const wrong = await withFixture(
  async (fixture) =>
    await loadCollector(fixture, {
      perSecond: PER_SECOND,
      seconds: 1,
      payload: (n) => INVALID_PAYLOADS[n % INVALID_PAYLOADS.length] ?? '',
    }),
)
const hungPlc = await measureHungPlc()
const atMost = { direction: 'atMost' } as const

report({
  rows: [
    row({ name: 'collector kills', value: kills.kills, goal: 200, unit: 'kills' }),
    row({
      name: 'rows lost, duplicated or skipped',
      value: kills.lost + kills.doubled + kills.gaps,
      goal: 0,
      unit: 'rows',
      ...atMost,
    }),
    row({
      name: 'maximum age of the newest persisted row at a kill',
      value: kills.longestLossMs / 1000,
      goal: 2,
      unit: 's',
      ...atMost,
      note: 'rows are written each second',
    }),
    row({
      name: `QoS 1 readings lost or stored twice over ${restarts.length} restarts`,
      value: rows.lost + rows.twice + sums.lost + sums.twice,
      goal: 0,
      unit: 'readings',
      ...atMost,
      note: `${sent} sent; without steps ${rows.lost} lost, ${rows.twice} twice; with steps ${sums.lost} lost, ${sums.twice} twice`,
    }),
    row({
      name: 'QoS 1 readings lost in bursts of 1,000, with default Mosquitto limits',
      value: bursts.sent - bursts.stored,
      goal: 0,
      unit: 'readings',
      ...atMost,
      note: `${bursts.sent} sent, ${bursts.perSecond.toFixed(0)} stored per second`,
    }),
    row({
      name: `memory at ${PER_SECOND} messages per second for a minute`,
      value: load.megabytes,
      goal: 268,
      unit: 'MB',
      ...atMost,
    }),
    row({
      name: 'messages neither stored nor counted as dropped',
      value: Math.abs(load.sent - load.accounted),
      goal: 0,
      unit: 'messages',
      ...atMost,
      note: `${load.sent} sent, ${load.stored} stored, ${load.dropped} dropped`,
    }),
    row({
      name: `rows stored from ${PER_SECOND} invalid messages`,
      value: wrong.stored,
      goal: 0,
      unit: 'rows',
      ...atMost,
      note: `${wrong.accounted} counted`,
    }),
    ...hungPlc,
  ],
})

async function withFixture<Outcome>(work: (fixture: CollectorFixture) => Promise<Outcome>): Promise<Outcome> {
  const fixture = await CollectorFixture.create()
  try {
    return await work(fixture)
  } finally {
    await fixture.dispose()
  }
}
