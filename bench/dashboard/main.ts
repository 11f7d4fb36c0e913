/*
 * Measures the dashboard in Chromium, on a real API server with a large fleet.
 * node bench/dashboard/main.ts [--nodes 10000] [--campaigns 200] [--out FILE]
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import type { Browser, Page } from 'playwright-core'
import { buildAssets } from '#build/dashboard/assets.ts'
import { report, row, type Row } from '#build/report/rows.ts'
import { NAMESPACE } from '#charts/testing/helm.ts'
import { type OverviewPage, ROUTES } from '#dashboard/api.ts'
import { ASSET_DIRECTORY } from '#dashboard/asset-directory.ts'
import { launchChromium, openTab } from '#e2e/browser/chromium.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { type DashboardCommand, startDashboardCommand } from '#e2e/dashboard/command.ts'
import { getCurve } from '#e2e/dashboard/curve.ts'
import { install, POD } from '#e2e/model-api/installation.ts'
import { addReadyOperatorPod } from '#operator/api/testing/pods.ts'
import { createKubeClient } from '#operator/kube/client.ts'
import { loadKubeConfig } from '#operator/kube/kube-config.ts'
import { createHarness } from '#operator/kube/testing/harness.ts'
import { CITY, MODEL, modelObjects, profileObject } from '../fleet/objects.ts'
import { forEachIndex, makeNodes, nodeName } from '../fleet/simulated/nodes.ts'
import { createCampaign, getCampaignName, RECORDED_ROUNDS, reportRounds } from './objects.ts'

const RUNS = 5
const CURVE_RUNS = 20
const TIMEOUT_MS = 300_000

const { values } = parseArgs({
  options: {
    nodes: { type: 'string', default: '10000' },
    campaigns: { type: 'string', default: '200' },
    out: { type: 'string' },
  },
})
const nodes = Number(values.nodes)
const campaigns = Number(values.campaigns)
const fleet = `${nodes.toLocaleString('en-US')} nodes`

async function time(work: () => Promise<unknown>): Promise<number> {
  const started = performance.now()
  await work()
  return (performance.now() - started) / 1000
}

function toRow(name: string, seconds: readonly number[], note = ''): Row {
  const sorted = seconds.toSorted((a, b) => a - b)
  const median = `slowest of ${sorted.length}, median ${sorted[sorted.length >> 1]?.toFixed(2) ?? ''} s`
  return row({
    name,
    value: sorted.at(-1) ?? null,
    goal: 2,
    unit: 's',
    direction: 'atMost',
    note: median + note,
  })
}

/** Loads the path in a new browser profile, so that nothing is cached. */
async function timePage(
  browser: Browser,
  url: string,
  use: (page: Page) => Promise<unknown>,
): Promise<number> {
  await using tab = await openTab(browser, new URL('/assets/main.css', url).href)
  return await time(async () => {
    await tab.page.goto(url)
    await use(tab.page)
  })
}

const at = ({ url }: DashboardCommand, path: string): string => url.replace('/#', `${path}#`)

async function searchOverview(page: Page): Promise<void> {
  const name = getCampaignName(0)
  await page.getByLabel('Search campaigns').fill(name)
  await page.locator('table[aria-label="Campaigns"] tbody tr:only-child', { hasText: name }).waitFor()
}

/** Each run restarts the command, so nothing is cached. */
async function measureOverview(browser: Browser, recordBytes: number): Promise<Row> {
  const seconds: number[] = []
  let bytes = 0
  for (let run = 0; run < RUNS; run++) {
    using command = await startCommand()
    seconds.push(await timePage(browser, command.url, searchOverview))
    bytes = (await command.client.send(ROUTES.overview)).text.length
  }
  const sizes = `; the page fetches ${(bytes / 1e3).toFixed(0)} kB, and the records have ${(recordBytes / 1e6).toFixed(1)} MB`
  return toRow(`overview of ${fleet} and ${campaigns} campaigns, until a search is answered`, seconds, sizes)
}

async function measureCurve(browser: Browser, command: DashboardCommand): Promise<Row> {
  const name = getCampaignName(0)
  await using tab = await openTab(browser, at(command, `/campaigns/${CITY}/${name}`))
  const waitForRound = (round: number): Promise<void> =>
    getCurve(tab.page)
      .and(tab.page.locator(`[aria-label*="Model: ${round} values"]`))
      .waitFor()
  await waitForRound(RECORDED_ROUNDS)
  const seconds: number[] = []
  for (let round = RECORDED_ROUNDS + 1; seconds.length < CURVE_RUNS; round++) {
    // Spreads the writes over the page's polling interval.
    await sleep(25 * seconds.length)
    seconds.push(
      await time(async () => (await reportRounds(client, name, round, nodes), waitForRound(round))),
    )
  }
  return toRow('from writing a status to the new point on its curve', seconds)
}

async function measureComparison(browser: Browser, command: DashboardCommand): Promise<Row> {
  const query = Array.from({ length: 10 }, (_, index) => `c=campaigns/${CITY}/${getCampaignName(index)}`)
  const url = at(command, `/compare?${query.join('&')}`)
  const seconds: number[] = []
  const drawn = (page: Page) =>
    page
      .locator(`canvas[aria-label*="${getCampaignName(9)}"]`)
      .first()
      .waitFor()
  while (seconds.length < RUNS) seconds.push(await timePage(browser, url, drawn))
  return toRow('comparison of ten campaigns with full records', seconds)
}

/** Only this step runs the operator, which would otherwise replace the campaigns' statuses. */
async function measureNodes(browser: Browser, command: DashboardCommand): Promise<Row> {
  // The operator shares this process, and would be busy closing and pruning the records.
  for (const plural of ['federatedrounds', 'campaignrecords'])
    await installation.kubectl([
      'delete',
      '--raw',
      `/apis/tributary.dev/v1alpha1/namespaces/${CITY}/${plural}`,
    ])
  await addReadyOperatorPod(installation.kubectl, { namespace: NAMESPACE, name: POD })
  const operator = await installation.startOperator()
  try {
    await waitFor({ what: "the model's nodes", timeoutMs: TIMEOUT_MS, intervalMs: 1000 }, async () => {
      const { text } = await command.client.send(ROUTES.nodes('models', { namespace: CITY, name: MODEL }))
      if (!text.includes(`"matching":${nodes}`)) throw new Error(text.slice(0, 300))
      return true
    })
    const seconds: number[] = []
    while (seconds.length < RUNS) {
      // A new name each time, because the server shares recent answers.
      const name = nodeName(nodes - 1 - seconds.length)
      const listed = (page: Page) =>
        page.locator('table[aria-label="Serving nodes"]', { hasText: name }).waitFor()
      seconds.push(await timePage(browser, at(command, `/models/${CITY}/${MODEL}?node=${name}`), listed))
    }
    return toRow(`model page, until it has found one of ${fleet} through operator and hub`, seconds)
  } finally {
    await operator.stop()
  }
}

function startCommand(): Promise<DashboardCommand> {
  return startDashboardCommand(['dashboard', `--kubeconfig=${installation.server.kubeconfig}`, '-n', CITY])
}

await buildAssets(ASSET_DIRECTORY)
const installation = await install()
const client = createKubeClient(loadKubeConfig(installation.server.kubeconfig), createHarness())
try {
  await makeNodes(client, nodes, 0)
  for (const object of [...modelObjects(), profileObject('everyone')])
    await installation.kubectl(['apply', '--server-side', '--filename=-'], object)
  let recordBytes = 0
  await forEachIndex(campaigns, 2, async (index) => {
    const bytes = await createCampaign(client, getCampaignName(index), nodes)
    recordBytes += bytes
  })
  await using browser = await launchChromium()
  const rows = [await measureOverview(browser, recordBytes)]
  using command = await startCommand()
  await waitFor({ what: 'the records', timeoutMs: TIMEOUT_MS }, async () =>
    (await command.client.get<OverviewPage>(ROUTES.overview)).isLoadingRecords ? undefined : true,
  )
  for (const measure of [measureCurve, measureComparison, measureNodes])
    rows.push(await measure(browser, command))
  report({ rows, versions: { chromium: browser.version() } })
} finally {
  client.close()
  await installation.hub.close()
  await installation.server.stop()
}
