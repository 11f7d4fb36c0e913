// Uses the pages in Chromium, served by the real server over a sample fleet. e2e/dashboard does so with a real cluster.
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { Browser, BrowserContextOptions, Locator, Page } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { buildAssets } from '#build/dashboard/assets.ts'
import { minimalRound } from '#crds/testing/manifests.ts'
import { findAxeViolations, measureOverflow } from '#e2e/browser/checks.ts'
import { launchChromium, openTab, type Tab } from '#e2e/browser/chromium.ts'
import { compareCampaigns } from '#insights/comparison/compare.ts'
import type { Comparison } from '#insights/comparison/comparison.ts'
import { readRuns, saveRun } from '#local/runs/store.ts'
import { keptRun, VERDICT } from '#local/testing/kept-runs.ts'
import { edgeModels, federatedRounds } from '#operator/runtime/custom-resources.ts'
import { type OverviewPage, ROUTES } from './api.ts'
import { renderComparisonHtml } from './report/html.ts'
import { RequestError } from './server/failure.ts'
import { startDashboard } from './server/http/server.ts'
import { createFolderSource } from './server/sources/folder.ts'
import { DashboardClient } from './server/testing/client.ts'
import { createLiveCampaign } from './testing/campaigns.ts'
import { LONG_NAME, MARKUP, NAMESPACE } from './testing/common.ts'
import { EXPLANATION } from './testing/explanation.ts'
import { place, type SampleFleet, startSampleFleet } from './testing/fleet.ts'

const MODEL = { namespace: NAMESPACE, name: 'traffic' }
const MODEL_PATH = `/models/${NAMESPACE}/traffic`
const toCampaign = (name: string): string => `/campaigns/${NAMESPACE}/${name}`
const LIVE = toCampaign('traffic-june')
const toCompare = (...names: string[]): string =>
  `/compare?${names.map((name) => `c=${toCampaign(name).slice(1)}`).join('&')}`

let folder: string
let browser: Browser
let fleet: SampleFleet

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'tributary-test-'))
  await buildAssets(folder)
  ;[browser, fleet] = await Promise.all([launchChromium(), startSampleFleet(folder)])
})

afterAll(async () => {
  await browser.close()
  await fleet[Symbol.asyncDispose]()
  await rm(folder, { recursive: true })
})

const open = (path: string, options?: BrowserContextOptions): Promise<Tab> =>
  openTab(browser, fleet.at(path), options)
const card = (page: Page, name: string): Locator => page.getByRole('region', { name, exact: true })
const button = (scope: Page | Locator, name: string): Locator =>
  scope.getByRole('button', { name, exact: true })
const select = (page: Page, name: string): Locator => page.getByRole('combobox', { name, exact: true })
const rows = (page: Page, name: string): Locator =>
  page.getByRole('table', { name, exact: true }).locator('tbody tr')
const readChart = (scope: Locator): Promise<string | null> =>
  scope.locator('canvas').getAttribute('aria-label')
const readFocus = (page: Page): Promise<string> =>
  page.evaluate<string>('document.activeElement.ariaLabel ?? document.activeElement.textContent')
const readText = async (scope: Locator): Promise<string> => (await scope.innerText()).replaceAll(/\s+/g, ' ')

/** Presses Tab until the element has the focus, which fails if the keyboard cannot reach it. */
async function tabTo(page: Page, target: Locator): Promise<void> {
  await target.waitFor()
  for (let presses = 0; (await target.and(page.locator(':focus')).count()) === 0; presses++) {
    if (presses === 60) throw new Error(`the keyboard does not reach ${target.toString()}`)
    await page.keyboard.press('Tab')
  }
}

/** The light theme on a desktop, then the dark one on a phone. */
async function expectAccessible({ page, problems }: Tab): Promise<void> {
  expect(await findAxeViolations(page)).toEqual([])
  await page.emulateMedia({ colorScheme: 'dark' })
  await page.setViewportSize({ width: 360, height: 740 })
  await expect
    .poll(() => page.evaluate('getComputedStyle(document.body).backgroundColor'))
    .toBe('rgb(14, 19, 27)')
  await expect.poll(() => measureOverflow(page)).toBe(0)
  expect(await findAxeViolations(page)).toEqual([])
  expect(problems).toEqual([])
}

describe('a page is accessible in both themes and at 360 pixels, and has its content', () => {
  it.each([
    [
      'overview',
      '/',
      ['Needs attention', 'Next step:', '1–10 of 200', '9,997 of 10,000', 'trips Nodes 7.98 of 10 5.97'],
    ],
    [
      'campaign',
      LIVE,
      [
        'on a cluster, no node trains alone for comparison. Baseline',
        'Baseline (most frequent class)',
        'Worst node',
        'Nodes not asked 123 120 TooSlow, 3 LowCharge Next round in ',
        'Confusion matrix',
        'gateway-00040 Cut off',
        'invalidTime 1,840',
        '1–10 of 10,000',
      ],
    ],
    ['statistics', toCampaign('speeds'), ['520,000 rows on 10,000 nodes', 'mean 63.2']],
    [
      'model',
      MODEL_PATH,
      [
        '2. 10% of the nodes Running',
        'accuracy Undecided',
        'Trained by traffic-may',
        'Incomplete traffic: Nodes, epsilon 7.98, delta 1e-6 city/traffic v3 was trained without a guarantee',
        '9,000 on v3',
        'Drifted nodes 10',
      ],
    ],
    ['devices', '/devices', ['Devices in fail-safe 6', 'invalidJson 2,048', 'MQTT traffic/{device}/minute']],
    [
      'profile',
      `/devices/${NAMESPACE}/gateways`,
      ['gateway-00017 zone-17 Fail-safe', '3 cut off', 'Twins 61,240 61,000 with a prediction, 18 stale'],
    ],
    [
      'compare',
      toCompare('traffic-june', 'traffic-may', LONG_NAME),
      ['training.optimizer.learningRate 0.05 0.02'],
    ],
    ['long names and markup', toCampaign(LONG_NAME), [MARKUP, '10. class 7', '1–10 of 10,000']],
  ])('%s', async (_, path, texts) => {
    await using tab = await open(path)
    for (const text of texts) await expect.poll(() => readText(tab.page.getByRole('main'))).toContain(text)
    await expectAccessible(tab)
    expect(await tab.page.locator('#injected, img').count()).toBe(0)
  })
})

describe('the campaign page', () => {
  it('shows a guarantee with its noise, clipping and budget, also if budgets may not be read', async () => {
    await using tab = await open(toCampaign('private'))
    const { page } = tab
    const texts = [
      'accuracy 0.79 ± 0.03',
      'Epsilon of this campaign 5.97 of 8',
      'trips Nodes 7.98 of 10',
      'Privacy hides which',
    ]
    for (const text of texts) await expect.poll(() => readText(page.getByRole('main'))).toContain(text)
    expect(await readChart(card(page, 'Learning curve'))).toContain('from 0.25 ± 0.03 to 0.79 ± 0.03')
    expect(await readChart(card(page, 'Clipping norm'))).toContain('10 values')
    await expectAccessible(tab)
    const budgetsRefusal = { message: 'You may not list.', mayExist: true }
    using _ = fleet.override({ read: () => ({ ...fleet.source.read(), budgets: [], budgetsRefusal }) })
    await expect
      .poll(() => readText(page.getByRole('main')))
      .toContain("You may not list. The campaign's status says: 10 rounds are reserved")
  })

  it('shows every task and any number of rounds', async () => {
    await using tab = await open('/')
    const cases = {
      audit: /Evaluated version v3.*Confusion matrix/,
      forecast: /meanAbsoluteError 13\.01/,
      'own-trainer': /Trainer registry\.example\/trainer:1.*dice 0\.6/,
      'one-round': /Rounds 1 Updates/,
      'no-metrics': /No round has metrics/,
      'long-run': /Shows \d{3} of 1,000 rounds; \d{3} thinned out evenly\./,
      cabins: /Failed.*no such file or directory.*No round has finished yet/,
    }
    for (const [name, expected] of Object.entries(cases)) {
      await tab.page.goto(fleet.at(toCampaign(name)))
      await expect.poll(() => readText(tab.page.getByRole('main')), { message: name }).toMatch(expected)
    }
    expect(tab.problems).toEqual([])
  })

  it('grows its curve, and keeps the focus, the scroll position and an open table', async () => {
    await using tab = await open(LIVE)
    const { page } = tab
    const curve = card(page, 'Learning curve')
    await expect.poll(() => readChart(curve)).toContain('accuracy by round. Model: 25 values, from 0.31 to')
    await curve.getByText('Show values').click()
    const search = page.getByRole('searchbox', { name: 'Search nodes' })
    await search.fill('gateway-0004')
    await expect.poll(() => rows(page, 'Nodes').count()).toBe(10)
    const scrolled = await page.evaluate<number>('scrollY')
    // If a tile above grows, the browser changes scrollY so that the visible content stays in place.
    const { y } = (await search.boundingBox())!
    const { manifest, status } = createLiveCampaign(25)
    await fleet.kube.applyStatus(federatedRounds, { ...place(manifest), status })
    await expect.poll(() => readChart(curve)).toContain('Model: 26 values')
    expect(await readText(curve)).toContain('1–10 of 26')
    expect(await readFocus(page)).toBe('Search nodes')

    expect((await search.boundingBox())?.y).toBeCloseTo(y, 0)
    expect(scrolled).toBeGreaterThan(0)
  })

  it('filters and pages 10,000 nodes, also after a reload', async () => {
    await using tab = await open(LIVE)
    const { page } = tab
    await page.getByRole('list', { name: 'Nodes in zone-01' }).getByRole('button').click()
    await button(card(page, 'Nodes'), 'Page 25').click()
    await page.reload()
    await expect.poll(() => readText(card(page, 'Nodes'))).toContain('241–250 of 250')
    await select(page, 'State').selectOption('Cut off')
    await expect
      .poll(() => rows(page, 'Nodes').allInnerTexts())
      .toEqual([expect.stringContaining('gateway-00081'), expect.stringContaining('gateway-00121')])
  })

  it('falls back to the status without the hub', async () => {
    const unavailable = 'You may not list the nodes.'
    using _ = fleet.override({ readDetail: () => Promise.resolve({ unavailable }) })
    await using tab = await open(LIVE)
    const { page } = tab
    await expect
      .poll(() => readText(card(page, 'Nodes')))
      .toMatch(/may not list the nodes.*gateway-00040 Cut off/)
    await expect
      .poll(() => readText(card(page, 'Topology')))
      .toContain('zone-01 Connected Controller on gateway-00001')
    await page.getByRole('link', { name: 'traffic', exact: true }).click()
    await expect
      .poll(() => readText(card(page, 'Versions and lineage')))
      .toMatch(/v4 Rolling out \w+ v3 Trained.*from the status/)
    await expect.poll(() => readText(card(page, 'Serving nodes'))).toContain('gateway-00040 Cut off')
  })
})

describe('kept runs', () => {
  const SCORES =
    "Federating helped on the nodes' own data (accuracy is 88.0 % federated and 82.0 % alone on 3 of 5 eligible nodes), but it hurt west. Baseline 60.0 % Most frequent class in training Starting version 45.0 % Before round 1 Each node alone 82.0 % Same number of steps Federated 88.0 %"
  const CUT_OFF = 'churn@1 is cut off at the arrows. It reaches 4,000,000.'
  let runs: Awaited<ReturnType<typeof readRuns>>

  beforeAll(async () => {
    const nodes = [...VERDICT.nodes, { name: MARKUP, skipped: 'Failed' as const }]
    await saveRun(folder, keptRun([2, 900, 4e6]))
    await saveRun(folder, keptRun([2, 1, 0], { verdict: { ...VERDICT, nodes, explanation: EXPLANATION } }))
    runs = await readRuns(folder)
  })

  async function expectVerdict(tab: Tab): Promise<void> {
    const first = tab.page.locator('main section').first()
    expect(await readText(first)).toContain(SCORES)
    const north = first.getByRole('row', { name: /^north/ })
    expect(await readText(north)).toBe('north Helped 68.0 % 90.0 % +22.0 ± 3.0 60.0 % 45.0 % 400')
    const places = await Promise.all(
      ['baseline', 'alone', 'federated'].map(
        async (kind) => (await north.locator(`[data-kind=${kind}]`).boundingBox())!.x,
      ),
    )
    expect([...new Set(places)].sort((a, b) => a - b)).toEqual(places)
    expect(await readText(first)).toContain(`east (never trained in the campaign); ${MARKUP}`)
    await expectExplanation(tab.page)
    expect(await tab.page.locator('#injected, img').count()).toBe(0)
    await expectAccessible(tab)
  }

  async function expectExplanation(page: Page): Promise<void> {
    const inputs = rows(page, 'Inputs')
    expect(await inputs.count()).toBe(10)
    expect(await readText(inputs.first())).toContain('refund 40.0 ± 0.4')
    expect(await readText(inputs.nth(1))).toContain(`${MARKUP.slice(0, 29)}…`)
    expect(await inputs.nth(1).locator('th').getAttribute('title')).toBe(MARKUP)
    const measureBar = async (row: number) => (await inputs.nth(row).locator('rect').boundingBox())!.width
    expect((await measureBar(0)) / (await measureBar(1))).toBeCloseTo(4)
    expect(await rows(page, 'Further inputs').count()).toBe(0)
    await page.getByText('Show 3 more').click()
    expect(await rows(page, 'Further inputs').count()).toBe(3)
    await page.getByRole('img', { name: 'Precision by recall, from 100% at 0% to 40% at 100%.' }).waitFor()
    await page.getByRole('img', { name: 'Observed share by predicted probability, from 5% at 10%' }).waitFor()
    await page.getByText('Show values').first().click()
    expect(await readText(rows(page, 'Precision and recall by threshold').nth(1))).toBe('50% 75% 80%')
    const text = await readText(page.getByRole('main'))
    expect(text).toContain(`Class "${MARKUP}", on the nodes' held-out samples.`)
    expect(text).toContain('Confusion matrix On the test set.')
    expect(await readText(rows(page, 'Confusion matrix').last())).toBe(`${MARKUP} 120 360`)
  }

  async function expectScales(page: Page): Promise<void> {
    await page.getByText(CUT_OFF).waitFor()
    await page.getByRole('checkbox', { name: 'Logarithmic scale' }).check()
    await page.getByText('A logarithmic scale cannot show 1 value of 0 or less.').waitFor()
    expect(await page.getByText(CUT_OFF).count()).toBe(0)
    expect(await page.getByRole('img', { name: /^loss by round, on a logarithmic scale/ }).count()).toBe(1)
  }

  it('are listed and compared, and a page starts with the verdict', async () => {
    using _ = fleet.override(createFolderSource('churn', runs))
    await using tab = await open('/')
    const { page } = tab
    await page.getByRole('heading', { name: 'Kept runs' }).waitFor()
    for (const name of [/churn-1/, /churn-2/]) await page.getByRole('checkbox', { name }).check()
    await page.getByRole('link', { name: 'Compare 2 selected' }).click()
    await expectScales(page)
    await page.goBack()
    await page.getByRole('link', { name: 'churn@2' }).click()
    await card(page, 'Did federating help?').waitFor()
    expect(await readText(page.getByRole('main'))).not.toMatch(/deleted|kubectl/)
    await expectVerdict(tab)
  })

  it('have their verdicts at the start of the HTML file', async () => {
    const file = join(folder, 'kept.html')
    await writeFile(file, await renderComparisonHtml(compareCampaigns(runs.sources), folder))
    await using tab = await openTab(browser, pathToFileURL(file).href)
    await expectScales(tab.page)
    await expectVerdict(tab)
  })
})

describe('the keyboard', () => {
  it('finds a deleted campaign and compares it, and the address restores the view', async () => {
    await using tab = await open('/')
    const { page } = tab
    await tabTo(page, page.getByRole('searchbox', { name: 'Search campaigns' }))
    await page.keyboard.type('roads/traffic-')
    await expect.poll(() => rows(page, 'Campaigns').count()).toBe(3)
    for (const name of [/traffic-june/, /traffic-april/]) {
      await tabTo(page, page.getByRole('checkbox', { name }))
      await page.keyboard.press('Space')
    }
    await page.getByRole('link', { name: 'Compare 2 selected' }).press('Enter')
    await tabTo(page, select(page, 'Metric'))
    await page.keyboard.type('macro')
    await page.keyboard.press('Tab')
    await page.keyboard.press('End')
    await page.reload()
    expect(await readChart(card(page, 'Learning curves'))).toMatch(
      /^macroF1 by bytes transferred\. traffic-june: .* traffic-april: 41 values/,
    )
    expect(await readText(card(page, 'Summary'))).toContain('Completed (deleted)')
    await page.goBack()
    await page.getByRole('link', { name: 'traffic-april' }).press('Enter')
    await expect
      .poll(() => readText(page.getByRole('main')))
      .toMatch(/This campaign was deleted.*Confusion matrix/)
    expect(await page.title()).toBe('traffic-april · Tributary')
    expect(tab.problems).toEqual([])
  })

  it('switches the theme, which lasts', async () => {
    await using tab = await open('/devices')
    await tabTo(tab.page, button(tab.page, 'Switch to the dark theme'))
    await tab.page.keyboard.press('Enter')
    expect(tab.problems).toEqual([])
    await tab.page.reload()
    await button(tab.page, 'Switch to the light theme').waitFor()
    expect(await tab.page.locator('html').getAttribute('data-mantine-color-scheme')).toBe('dark')
  })
})

describe('an action', () => {
  const readRollout = async () => (await fleet.kube.get(edgeModels, MODEL))?.spec.rollout

  it('is hidden from a user who may not act', async () => {
    using _ = fleet.override({ explainReadOnly: () => Promise.resolve('You may not change this model.') })
    await using tab = await open(MODEL_PATH)
    await tab.page.getByText('You may not change this model.').waitFor()
    expect(await tab.page.getByRole('group', { name: 'Rollout actions' }).getByRole('button').count()).toBe(0)
  })

  it('is refused if the rollout changes while its dialog is open', async () => {
    await using tab = await open(MODEL_PATH)
    const dialog = tab.page.getByRole('dialog')
    await button(tab.page, 'Promote').click()
    await fleet.kube.mergePatch(edgeModels, MODEL, { spec: { rollout: { paused: true } } })
    await button(tab.page, 'Resume').waitFor()
    await button(dialog, 'Promote').click()
    expect(await dialog.getByRole('alert').innerText()).toContain('nothing was done')
    expect(await button(dialog, 'Promote').isDisabled()).toBe(true)
    expect((await readRollout())?.promote).toBeUndefined()
  })

  it('says what will happen, and is applied only after its confirmation', async () => {
    await using tab = await open(MODEL_PATH)
    const { page } = tab
    const dialog = page.getByRole('dialog', { name: 'Abort roads/traffic?' })
    await tabTo(page, button(page, 'Abort'))
    await page.keyboard.press('Enter')
    expect(await dialog.innerText()).toContain('version 4 stops, and its nodes return to version 3')
    await expect.poll(() => readFocus(page)).toBe('Cancel')
    await expectAccessible(tab)
    await page.keyboard.press('Escape')
    await expect.poll(() => readFocus(page)).toBe('Abort')
    expect((await readRollout())?.abort).toBeUndefined()
    await page.keyboard.press('Enter')
    await tabTo(page, button(dialog, 'Abort'))
    await page.keyboard.press('Enter')
    await dialog.waitFor({ state: 'detached' })
    expect((await readRollout())?.abort).toEqual({ version: 4 })
    expect(await readFocus(page)).toBe('Rollout actions')
    expect(
      await page.getByRole('group', { name: 'Rollout actions' }).getByRole('status').innerText(),
    ).toContain('version 4')
  })
})

describe('a page without its data', () => {
  const heading = (page: Page, name: string): Promise<void> =>
    page.getByRole('heading', { level: 1, name }).waitFor()

  it('asks for the printed address, and takes its token without a reload', async () => {
    await using tab = await openTab(browser, fleet.at('/').replace(/#.*/, '#token=old'))
    await heading(tab.page, 'This link has no valid token')
    expect(await findAxeViolations(tab.page)).toEqual([])
    await tab.page.goto(fleet.at('/'))
    await heading(tab.page, 'Overview')
    expect(tab.page.url()).not.toContain('token')
  })

  it('drops an object that is deleted or becomes forbidden, and keeps one that is only out of date', async () => {
    await fleet.kube.create(federatedRounds, place(minimalRound({}, 'short-lived')))
    await using tab = await open(toCampaign('short-lived'))
    const { page } = tab
    const fail = (reason: 'Forbidden' | 'Unavailable'): Disposable =>
      fleet.override({
        read: () => {
          throw new RequestError(reason, 'Said the cluster.')
        },
      })
    await heading(page, 'short-lived')
    {
      using _ = fail('Unavailable')
      await expect
        .poll(() => readText(page.getByRole('main')))
        .toMatch(/may be out of date\. Said the cluster.*short-lived/)
    }
    {
      using _ = fail('Forbidden')
      await heading(page, 'You do not have access')
    }
    await heading(page, 'short-lived')
    await fleet.kube.delete(federatedRounds, { namespace: NAMESPACE, name: 'short-lived' })
    await heading(page, 'Not found')
  })

  it('is loading, then empty, then disconnected', async () => {
    const dashboard = await startDashboard({ port: 0, assets: folder })
    await using tab = await openTab(browser, dashboard.url)
    const { page } = tab
    try {
      await page.getByText('The command is still starting.').waitFor()
      expect(await findAxeViolations(page)).toEqual([])
      const empty = { campaigns: [], models: [], profiles: [], budgets: [], isLoadingRecords: false }
      dashboard.show({
        ...fleet.source,
        read: () => ({ ...empty, diagnose: () => [], listEvents: () => [] }),
      })
      await page.getByText('Nothing is here yet.').waitFor()
    } finally {
      await dashboard[Symbol.asyncDispose]()
    }
    expect(await page.getByRole('alert').innerText()).toContain('this page shows the last known state')
    expect(await readText(page.getByRole('banner'))).toContain('Offline')
    await heading(page, 'Overview')
  })

  it('names the compared campaigns that it leaves out, and follows a deleted one to its record', async () => {
    const sweep = Array.from({ length: 10 }, (_, index) => `sweep-${index}`)
    await using tab = await open(toCompare('gone', 'traffic-april', ...sweep))
    await tab.page
      .getByText('Left out')
      .filter({ hasText: /: campaigns\/roads\/gone, campaigns\/roads\/sweep-9\./ })
      .waitFor()
    await expect
      .poll(() => tab.page.getByRole('list', { name: 'Legend' }).getByRole('listitem').count())
      .toBe(11)
  })
})

describe('the HTML file of a comparison', () => {
  let url: string

  beforeAll(async () => {
    const client = new DashboardClient(fleet.at('/'))
    const { campaigns } = await client.get<OverviewPage>(ROUTES.overview)
    const refs = campaigns
      .filter(({ name }) => name.startsWith('traffic-') || name === LONG_NAME)
      .map(({ ref }) => ref)
    const comparison = await client.get<Comparison>(ROUTES.compare(refs))
    comparison.campaigns[0]!.label = MARKUP
    comparison.settings.push({ path: MARKUP, values: refs.map(() => MARKUP) })
    comparison.notes.push(MARKUP)
    const file = join(folder, 'report.html')
    await writeFile(file, await renderComparisonHtml(comparison, folder))
    url = pathToFileURL(file).href
  })

  it('draws any metric by any axis, loads nothing, and shows markup as text', async () => {
    await using tab = await openTab(browser, url)
    const { page } = tab
    await select(page, 'Metric').selectOption('macroF1')
    await select(page, 'Horizontal axis').selectOption('Time since start')
    expect(await readChart(page.getByRole('main'))).toContain(`macroF1 by time since start. ${MARKUP}: `)
    expect(await readText(page.getByRole('list', { name: 'Legend' }))).toContain(MARKUP)
    expect(await page.locator('#injected, img').count()).toBe(0)
    await expectAccessible(tab)
  })

  it('has its tables without scripts', async () => {
    await using tab = await openTab(browser, url, { javaScriptEnabled: false })
    expect(await readText(tab.page.getByRole('table', { name: 'Settings that differ' }))).toContain(
      'learningRate 0.05 0.02 0.01',
    )
    expect(await tab.page.getByRole('img').count()).toBe(0)
    expect(await tab.page.getByRole('table', { name: 'Confusion matrix' }).count()).toBeGreaterThan(0)
  })
})
