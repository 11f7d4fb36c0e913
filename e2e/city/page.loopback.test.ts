// Uses the city's page in Chromium. The application and the twins API are real; the test sets the twins.
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { get, type IncomingMessage } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { checkoutFolder } from '#build/common/paths.ts'
import { ProcessGroup } from '#cli/testing/process-group.ts'
import { findAxeViolations, measureOverflow } from '#e2e/browser/checks.ts'
import { launchChromium, openTab, type Tab } from '#e2e/browser/chromium.ts'
import { findStablePort } from '#federation/wire/testing/stable-port.ts'
import { TwinStore } from '#hub/twins/store/store.ts'
import type { Twin } from '#hub/twins/store/twin.ts'
import { startTestApi, type TestApi } from '#hub/twins/testing/fixtures.ts'
import map from '../../examples/city/app/map.json' with { type: 'json' }
import { readCard, waitForAddress } from './page.ts'

const MARKUP = '<img src=x>'
/** The hub's clock stands still, so that the twins of a slow test are as fresh as those of a fast one. */
const clock = { now: () => 1_800_000_000_000 }

const folder = mkdtempSync(join(tmpdir(), 'tributary-test-'))
const store = new TwinStore(() => [{ name: 'city', silentNodes: 0 }])
let ports: { api: number; app: number }
let api: TestApi
let app: ProcessGroup
let browser: Browser
let tab: Tab
let page: Page
let refresher: NodeJS.Timeout

const city = {
  forecastVersion: 1,
  detectorVersion: 1,
  jammed: [] as string[],
  blocked: [] as string[],
  lost: '',
  timeMs: clock.now() - 10_000,
}

/** Gives every road a new prediction of each trained model. */
function report(): void {
  const { forecastVersion, detectorVersion, jammed, blocked, lost } = city
  const timeMs = ++city.timeMs
  for (const { name: device, district } of map.segments) {
    const plan = jammed.includes(device) ? 'relief' : 'normal'
    const twin: Omit<Twin, 'dataset' | 'model'> = {
      namespace: 'city',
      profile: 'city',
      device,
      node: district === 'southeast' ? MARKUP : 'edge',
      actuators: [{ name: 'signals', desired: plan, delivered: plan, failSafe: false }],
      ...(district === lost && { staleSinceMs: timeMs }),
    }
    const forecast = { modelVersion: forecastVersion, timeMs, values: [jammed.includes(device) ? 8 : 1] }
    const detection = {
      modelVersion: detectorVersion,
      timeMs,
      class: blocked.includes(device) ? 'blocked' : 'clear',
    }
    store.set({
      ...twin,
      dataset: 'congestion',
      model: 'congestion',
      ...(forecastVersion > 1 && { prediction: forecast }),
    })
    store.set({
      ...twin,
      dataset: 'incidents',
      model: 'incidents',
      ...(detectorVersion > 1 && { prediction: detection }),
    })
  }
}

async function startApi(): Promise<void> {
  api = await startTestApi(store, { port: ports.api, clock })
  writeFileSync(join(folder, 'ca'), api.ca)
}

function startApp(environment: Record<string, string> = {}): ProcessGroup {
  return new ProcessGroup(['main.ts'], join(checkoutFolder, 'examples/city/app'), {
    TWINS_URL: `https://127.0.0.1:${ports.api}`,
    TWINS_NAMESPACE: 'city',
    PORT: String(ports.app),
    TWINS_CA_FILE: join(folder, 'ca'),
    TWINS_TOKEN_FILE: join(folder, 'token'),
    ...environment,
  })
}

const readNotice = (): Promise<string> => page.locator('#notice').innerText()
const readTraining = (): Promise<string> => page.locator('#training').innerText()
const countRoads = (state: string): Promise<number> => page.locator(`#map .road[data-state=${state}]`).count()

beforeAll(async () => {
  ports = { api: await findStablePort(), app: await findStablePort() }
  writeFileSync(join(folder, 'token'), 'expired')
  await startApi()
  app = startApp()
  browser = await launchChromium()
  tab = await openTab(browser, await waitForAddress(app))
  page = tab.page
})

afterAll(async () => {
  clearInterval(refresher)
  app.killAll()
  await browser.close()
  await api.close()
  rmSync(folder, { recursive: true })
})

it('says that the traffic is simulated, and why the twins API refuses until the token is replaced', async () => {
  expect(await page.getByRole('banner').innerText()).toContain('The traffic is simulated')
  await expect.poll(readNotice).toContain('status 401')
  writeFileSync(join(folder, 'token'), 'reader\n')
  await expect.poll(readNotice).toContain('No predictions have arrived yet')
})

it('shows the first training, and no fault, while the twins have no predictions', async () => {
  Object.assign(city, { jammed: ['B3B4'], blocked: ['D3E3'] })
  refresher = setInterval(report, 300)
  await expect.poll(() => readCard(page, 'Edge nodes')).toMatch(/( Training.*){4}/)
  expect(await readTraining()).toContain('The first training: 0 of 2 steps are done')
  expect([await readNotice(), await countRoads('missing')]).toEqual(['', 80])
  expect(await readCard(page, 'Leave in ten minutes')).toContain('No current forecast for 8 of 8 roads')
  expect(await readCard(page, 'Incidents')).toContain('No blocked lane is detected. Not watched:')
})

it('says that a round may wait for a node that is lost during the training', async () => {
  city.lost = 'northeast'
  await expect.poll(readTraining).toMatch(/waiting for an unreachable node/)
  city.lost = ''
})

it('uses the model that is trained first, and counts its step', async () => {
  Object.assign(city, { forecastVersion: 2, timeMs: clock.now() - 10_000 })
  await expect
    .poll(readTraining)
    .toMatch(/1 of 2 steps[^]*forecast: done on 4 of 4[^]*detector: done on 0 of 4/)
  await expect.poll(() => countRoads('free')).toBe(79)
  expect(await findAxeViolations(page)).toEqual([])
})

it('shows forecasts, signals, and an incident with its emergency route', async () => {
  city.detectorVersion = 2
  await expect.poll(() => readCard(page, 'Incidents')).toMatch(/Lane blocked on D3E3 .* C0 → .* → E3$/)
  expect([await countRoads('jammed'), await countRoads('free')]).toEqual([1, 79])
  expect(await readCard(page, 'Signals')).toMatch(/relief plan.*: B3B4$/)
  expect(await page.locator('#map .route.emergency').count()).toBe(1)
  expect([await readNotice(), await readTraining()]).toEqual(['', ''])
  expect(await readCard(page, 'Edge nodes')).toContain(`southeast ${MARKUP} v2 v2 Live`)
  await expect.poll(() => app.output).toContain('alert: the lane of D3E3 is blocked')
})

it('plans around a jam for junctions chosen by keyboard or mouse', async () => {
  for (const junction of ['B3', 'B4']) {
    await page.keyboard.press('Tab')
    await page.keyboard.type(junction)
  }
  await expect
    .poll(() => readCard(page, 'Leave in ten minutes'))
    .toMatch(/faster than the usual route B3 → .3 → .4 → B4$/)
  for (const junction of ['B1', 'B2']) await page.locator('.junction', { hasText: junction }).click()
  await expect
    .poll(() => readCard(page, 'Leave in ten minutes'))
    .toMatch(/as fast as the usual route B1 → B2$/)
})

it('is accessible on a desktop and, in the dark theme, on a phone', async () => {
  city.lost = 'northeast'
  await expect.poll(() => countRoads('stale')).toBe(20)
  expect(await readCard(page, 'Incidents')).toContain('Stale: the lane may be clear by now')
  expect(await findAxeViolations(page)).toEqual([])
  await page.emulateMedia({ colorScheme: 'dark' })
  await page.setViewportSize({ width: 360, height: 740 })
  expect(await measureOverflow(page)).toBe(0)
  expect(await findAxeViolations(page)).toEqual([])
  expect(tab.problems).toEqual([])
})

it('marks everything as stale while the hub or the application is away, and recovers', async () => {
  Object.assign(city, { lost: '', blocked: [] })
  await api.close()
  await expect.poll(readNotice).toContain('cannot read the twins API')
  expect(await countRoads('stale')).toBe(80)
  expect(await readCard(page, 'Signals')).toMatch(/^Signals Signals whose plan is unknown.*: \d+\.$/)
  expect(await page.locator('#map-markers .relief').count()).toBe(0)
  expect(await readCard(page, 'Leave in ten minutes')).not.toContain('the usual route')
  await startApi()
  await expect.poll(() => readCard(page, 'Incidents')).toBe('Incidents No blocked lane is detected.')

  app.killAll()
  await expect.poll(readNotice).toContain('lost its connection to the application')
  expect(await countRoads('stale')).toBe(80)
  app = startApp()
  await expect.poll(() => countRoads('free')).toBe(79)
})

it.each([
  { path: '/events?from=A0&to=Z9', host: 'localhost', status: 400, body: 'to: "Z9" is not one of A0, ' },
  { path: '/city.ts', host: 'localhost', status: 404, body: 'no such page' },
  { path: '/', host: 'example.com', status: 403, body: 'open this page as localhost' },
])('answers $path for $host with $status', async ({ path, host, status, body }) => {
  const request = get({ host: '127.0.0.1', port: ports.app, path, headers: { host } })
  const [response] = (await once(request, 'response')) as [IncomingMessage]
  expect(response.statusCode).toBe(status)
  expect(await text(response)).toContain(body)
})

it('names a missing setting', async () => {
  const failed = startApp({ TWINS_URL: '' })
  expect(await failed.ended).toBe(1)
  expect(failed.errors).toContain('TWINS_URL is not set')
})
