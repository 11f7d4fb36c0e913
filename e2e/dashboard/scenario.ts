// Uses the dashboard in Chromium on a cluster with edge nodes. Each step throws unless the page shows what it expects.
import type { Browser, Locator, Page } from 'playwright-core'
import { minimalProfile } from '#crds/testing/manifests.ts'
import { launchChromium, openTab, type Tab } from '#e2e/browser/chromium.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { getModel, type Ref } from '#e2e/product/campaign-status.ts'
import { edgeNodes } from '#e2e/product/install.ts'
import { startDashboardCommand, startTributary } from './command.ts'
import { countCurveValues } from './curve.ts'

const TIMEOUT_MS = 180_000
/** More than a browser's six connections to one server. */
const TABS = 8

/** The next version reaches one node, and stays there. */
export const CANARY_ROLLOUT = { steps: [{ nodes: 1, minReadySeconds: 86_400 }, { nodes: '100%' }] }

export interface ViewerResult {
  buttons: number
  otherNamespace: string
  allNamespaces: string
}

export class DashboardSession implements AsyncDisposable {
  readonly #cluster: Cluster
  readonly #ref: Ref
  readonly #browser: Browser
  readonly #tab: Tab
  readonly #cleanUp: AsyncDisposableStack

  private constructor(
    cluster: Cluster,
    ref: Ref,
    open: { browser: Browser; tab: Tab; stack: AsyncDisposableStack },
  ) {
    this.#cluster = cluster
    this.#ref = ref
    this.#browser = open.browser
    this.#tab = open.tab
    this.#cleanUp = open.stack
  }

  /** Opens the campaign's page as an administrator. */
  static async open(cluster: Cluster, ref: Ref): Promise<DashboardSession> {
    await using stack = new AsyncDisposableStack()
    const browser = stack.use(await launchChromium())
    const command = stack.use(await startDashboardCommand([...toCommand(cluster), '-n', ref.namespace]))
    const tab = await openTab(browser, command.url)
    tab.page.setDefaultTimeout(TIMEOUT_MS)
    const campaigns = tab.page.getByRole('table', { name: 'Campaigns' })
    await campaigns.getByRole('link', { name: ref.name }).first().click()
    return new DashboardSession(cluster, ref, { browser, tab, stack: stack.move() })
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#cleanUp.disposeAsync()
  }

  /** Chromium also logs the status of a document that is still loading. */
  get problems(): string[] {
    return this.#tab.problems.filter((problem) => !problem.includes('status of 503'))
  }

  /** Cuts a node off until the campaign's page shows that. Meanwhile runs `work`, to use the wait. */
  async cutNode<Result>(work: () => Promise<Result>): Promise<{ cut: string[]; result: Result }> {
    const node = edgeNodes(this.#cluster).at(-1) ?? ''
    const zones = this.#tab.page.getByRole('list', { name: 'Zones' })
    const cutOff = zones
      .getByRole('list', { name: 'Nodes in' })
      .getByRole('listitem')
      .filter({ hasText: 'Cut off' })
    await zones.getByText(node).waitFor()
    await this.#cluster.disconnectNode(node)
    try {
      const result = await work()
      await cutOff.filter({ hasText: node }).waitFor()
      return { cut: await cutOff.allInnerTexts(), result }
    } finally {
      await this.#cluster.reconnectNode(node)
      await cutOff.first().waitFor({ state: 'detached' })
    }
  }

  /** Waits, without a reload, until the learning curve has at least this many values. */
  async waitForCurve(values: number): Promise<void> {
    await waitFor({ what: `a curve with ${values} values`, timeoutMs: TIMEOUT_MS }, async () => {
      const found = await countCurveValues(this.#tab.page)
      if (found < values) throw new Error(`it has ${found}`)
      return true
    })
  }

  countCurveValues(): Promise<number> {
    return countCurveValues(this.#tab.page)
  }

  /** Aborts the rollout of version 2 in the last of many tabs, and returns the dialog's text. */
  async abortRollout(): Promise<string> {
    const context = this.#tab.page.context()
    const url = new URL(toPath('models', this.#ref), this.#tab.page.url()).href
    let { page } = this.#tab
    for (let count = 1; count < TABS; count++) {
      page = await context.newPage()
      await page.goto(url)
    }
    page.setDefaultTimeout(TIMEOUT_MS)
    const table = page.getByRole('table', { name: 'Serving nodes' })
    await table.waitFor()
    // Headless tabs are never hidden, so they would all keep polling and drawing.
    for (const other of context.pages()) if (other !== page) await other.close()
    const canary = table.getByRole('cell', { name: 'v2', exact: true })
    // One cell has the node's target, and the other what it serves.
    await canary.nth(1).waitFor()
    await getActions(page).filter({ hasText: 'Abort' }).click()
    const dialog = page.getByRole('dialog')
    const text = await dialog.innerText()
    await dialog.getByRole('button', { name: 'Abort' }).click()
    await canary.first().waitFor({ state: 'detached' })
    await waitFor(
      { what: 'all nodes to serve version 1', timeoutMs: TIMEOUT_MS, intervalMs: 1000 },
      async () => {
        const { latestVersion, updated, rollout } = (await getModel(this.#cluster, this.#ref))?.status ?? {}
        const all = edgeNodes(this.#cluster).length
        const isBack = latestVersion === 'v1' && updated === `${all}/${all}`
        return isBack && rollout?.refusedVersions?.includes(2) ? true : undefined
      },
    )
    return text
  }

  /** Looks at the model as a user who has Kubernetes' role `view` in its namespace, and nothing else. */
  async visitAsViewer(): Promise<ViewerResult> {
    const cluster = this.#cluster
    const ref = this.#ref
    const inNamespace = `--namespace=${ref.namespace}`
    const hidden = minimalProfile({}, 'hidden')
    const input = JSON.stringify(hidden)
    await using stack = new AsyncDisposableStack()
    await cluster.kubectl(['create', 'rolebinding', 'vera', '--clusterrole=view', '--user=vera', inNamespace])
    await cluster.kubectl(['apply', '--filename=-'], { input })
    stack.defer(async () => {
      await cluster.kubectl(['delete', '--filename=-'], { input })
    })
    const asViewer = [...toCommand(cluster), '--as=vera']
    const everything = startTributary([...asViewer, '-A'])
    stack.defer(() => everything.killAll())
    const command = stack.use(await startDashboardCommand([...asViewer, inNamespace]))
    const { page } = stack.use(
      await openTab(this.#browser, command.url.replace('/#', `${toPath('models', ref)}#`)),
    )
    await page.getByText('ask for the role edit').waitFor()
    // Only the hub knows the nodes that work.
    await page
      .getByRole('table', { name: 'Serving nodes' })
      .getByText(edgeNodes(cluster)[0] ?? '')
      .waitFor()
    const buttons = await getActions(page).count()
    await page.goto(new URL(toPath('devices', hidden.metadata), command.url).href)
    const otherNamespace = await page.getByRole('alert').innerText()
    await waitFor({ what: '`dashboard -A` to answer', timeoutMs: TIMEOUT_MS }, () =>
      Promise.resolve(everything.errors + everything.output || undefined),
    )
    return { buttons, otherNamespace, allNamespaces: everything.errors + everything.output }
  }
}

const toCommand = ({ kubeconfig }: Cluster): string[] => ['dashboard', `--kubeconfig=${kubeconfig}`]

const toPath = (section: string, { namespace, name }: Ref): string => `/${section}/${namespace}/${name}`

function getActions(page: Page): Locator {
  return page.getByRole('group', { name: 'Rollout actions' }).getByRole('button')
}
