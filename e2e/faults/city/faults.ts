// Breaks a running, trained city, and times what its page shows.
import type { Page } from 'playwright-core'
import { type Progress, step } from '#build/common/progress.ts'
import { row, type Row } from '#build/report/rows.ts'
import { launchChromium, openTab } from '#e2e/browser/chromium.ts'
import { CITY } from '#e2e/city/on-cluster.ts'
import { readView, waitForDistricts, waitForView } from '#e2e/city/view.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { NAMESPACE } from '#e2e/product/install.ts'

const TIMEOUT = { timeout: 600_000 }
const LOST = { node: 'edge-b2', district: 'southeast' }
const ROADS_PER_DISTRICT = 20

export async function injectFaults(cluster: Cluster, url: string, progress: Progress): Promise<Row[]> {
  await using browser = await launchChromium()
  await using tab = await openTab(browser, url)
  const { page } = tab
  await step(progress, 'an incident and a relief plan', async () => {
    await page.getByText(/^Lane blocked on/).waitFor(TIMEOUT)
    await page.getByText(/^On the relief plan/).waitFor(TIMEOUT)
  })
  return [
    ...(await step(progress, 'a node is cut off', () => cutOffNode(cluster, page, url))),
    await step(progress, 'the hub restarts', () => restartHub(cluster, page, url)),
    await step(progress, 'the role is revoked', () => revokeRole(cluster, page)),
  ]
}

async function cutOffNode(cluster: Cluster, page: Page, url: string): Promise<Row[]> {
  const notice = page.getByText(new RegExp(`unreachable, so the roads are stale in the ${LOST.district}`))
  await cluster.disconnectNode(LOST.node)
  const noticed = await time('a node is cut off, until the page says so', 120, () => notice.waitFor(TIMEOUT))
  const stale = (await readView(url)).roads.filter(({ state }) => state === 'stale').length
  await cluster.reconnectNode(LOST.node)
  return [
    noticed,
    row({
      name: 'stale roads beyond or short of those of its district',
      value: Math.abs(stale - ROADS_PER_DISTRICT),
      goal: 0,
      unit: 'roads',
      direction: 'atMost',
    }),
    await time('the node returns, until its roads are live', 120, () => waitForDistricts(url, 'live')),
  ]
}

function restartHub(cluster: Cluster, page: Page, url: string): Promise<Row> {
  return time('the hub is deleted, until all roads are live again', 120, async () => {
    await Promise.all([
      page.getByText('Not connected').waitFor(TIMEOUT),
      cluster.kubectl(['delete', 'pod', 'tributary-hub-0', `--namespace=${NAMESPACE}`]),
    ])
    await waitForView(url, { what: 'forecasts for all roads', timeoutMs: TIMEOUT.timeout }, ({ roads }) =>
      roads.every(({ slowdown }) => slowdown !== undefined),
    )
  })
}

async function revokeRole(cluster: Cluster, page: Page): Promise<Row> {
  await cluster.kubectl(['delete', 'rolebinding', 'city-app', `--namespace=${CITY}`])
  return time('the application loses its role, until the page shows status 403', 120, () =>
    page.getByText(/status 403/).waitFor(TIMEOUT),
  )
}

async function time(name: string, goal: number, work: () => Promise<unknown>): Promise<Row> {
  const startMs = performance.now()
  await work()
  return row({ name, goal, value: (performance.now() - startMs) / 1000, unit: 's', direction: 'atMost' })
}
