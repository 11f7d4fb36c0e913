// Follows readings from MQTT to Chromium, through the real collector, agent, hub, twins API and application.
import { expect, it } from 'vitest'
import { launchChromium, openTab } from '#e2e/browser/chromium.ts'
import { readCard } from './page.ts'
import { ROAD, startSmallCity } from './small-city.ts'

it('shows each new forecast and the relief plan, and a lost node as stale until it returns', async () => {
  await using city = await startSmallCity(1)
  await using browser = await launchChromium()
  await using tab = await openTab(browser, city.url)
  const { page } = tab
  const readRoad = () => page.locator('#map .road', { hasText: ROAD }).getAttribute('data-state')
  /** Publishes again for each look, as a roadside controller would, because a forecast expires. */
  const whileRoadIs = <T>(state: 'free' | 'jammed', read: () => Promise<T>) =>
    expect.poll(() => city.publishRoad(state).then(read), { interval: 500 })

  await whileRoadIs('free', readRoad).toBe('free')
  await whileRoadIs('jammed', readRoad).toBe('jammed')
  await whileRoadIs('jammed', () => readCard(page, 'Signals')).toMatch(
    /forecast: B3B4($| Signals whose plan is unknown)/,
  )

  city.switchNode('off')
  await whileRoadIs('jammed', () => readCard(page, 'Edge nodes')).toMatch(/northwest edge-a1 .* Unreachable/)
  expect(await readRoad()).toBe('stale')
  expect(await page.locator('#notice').innerText()).toContain('the roads are stale in the northwest')

  city.switchNode('on')
  await whileRoadIs('free', readRoad).toBe('free')
  expect(tab.problems).toEqual([])
}, 480_000)
