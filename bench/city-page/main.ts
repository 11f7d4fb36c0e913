/*
 * Measures the time from a reading on MQTT to its forecast on the city's page in Chromium, while four nodes predict for
 * all other roads. node bench/city-page/main.ts [--changes N] [--out FILE]
 */
import { setTimeout as delay } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import type { Page } from 'playwright-core'
import { report, row } from '#build/report/rows.ts'
import { launchChromium, openTab } from '#e2e/browser/chromium.ts'
import { ROAD, type SmallCity, startSmallCity } from '#e2e/city/small-city.ts'
import { waitForView } from '#e2e/city/view.ts'
import { MINUTE_MS, openDay } from '../../examples/city/messages.ts'
import { NODES } from '../../examples/city/nodes.ts'
import { MINUTES_PER_DAY } from '../../examples/traffic/history.ts'

const { values } = parseArgs({
  options: { changes: { type: 'string', default: '50' }, out: { type: 'string' } },
})
/** Differs from the other roads' interval, so that the changes fall on every phase of it. */
const PAUSE_MS = MINUTE_MS + 130

await using city = await startSmallCity(NODES.length)
using _traffic = publishOtherRoads(city)
await waitForView(city.url, { what: 'the other roads', timeoutMs: 120_000 }, ({ roads }) =>
  roads.every(({ name, slowdown }) => name === ROAD || slowdown !== undefined),
)
await using browser = await launchChromium()
// waitForFunction needs eval, which the page forbids.
await using tab = await openTab(browser, city.url, { bypassCSP: true })
const seconds: number[] = []
for (let change = 0; change < Number(values.changes); change++) {
  await delay(PAUSE_MS)
  seconds.push(await measureChange(city, tab.page, change % 2 === 0 ? 'jammed' : 'free'))
}
seconds.sort((a, b) => a - b)
report({
  rows: [
    row({
      name: `reading on MQTT to forecast on the page, slowest of ${seconds.length}`,
      value: seconds.at(-1) ?? null,
      unit: 's',
      goal: 2,
      direction: 'atMost',
      note: `median ${(seconds[seconds.length >> 1] ?? NaN).toFixed(2)} s`,
    }),
  ],
})

async function measureChange(city: SmallCity, page: Page, state: 'free' | 'jammed'): Promise<number> {
  const roads = `[...document.querySelectorAll('#map .road[data-state=${state}]')]`
  const startMs = Date.now()
  // Playwright evaluates this before each frame.
  const [shown] = await Promise.all([
    page.waitForFunction(`${roads}.some((road) => road.textContent.startsWith('${ROAD}')) && Date.now()`),
    city.publishRoad(state),
  ])
  return (Number(await shown.jsonValue()) - startMs) / 1000
}

function publishOtherRoads({ client }: SmallCity): Disposable {
  const day = openDay(NODES)
  let minute = 0
  return setInterval(() => {
    for (const { topic, payload } of day.getMessages(minute++ % MINUTES_PER_DAY, Date.now()))
      if (!topic.endsWith(ROAD)) client.publish(topic, payload, { qos: 1 })
  }, MINUTE_MS)
}
