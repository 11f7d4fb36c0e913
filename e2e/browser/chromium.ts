// Drives a real, headless Chromium. A tab reaches only the origin that it was opened with: any other request is
// blocked and recorded, like console errors, uncaught exceptions and violations of the content security policy.
import { type Browser, type BrowserContextOptions, chromium, type Page } from 'playwright-core'
import { silentProgress } from '#build/common/progress.ts'
import { CHROMIUM, ensureChromium } from './install.ts'

/** Generous, because a loaded machine can stall for many seconds. */
const TIMEOUT_MS = 60_000

/** Chromium aborts connections, even on loopback, when an interface changes, as it does when a test starts a node. */
const NETWORK_CHANGED = 'net::ERR_NETWORK_CHANGED'
const MAX_LOADS = 5

const FLAGS = [
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
  '--disable-quic',
  '--disable-gpu',
  '--no-first-run',
  '--no-proxy-server',
  // Chromium's own services cannot resolve a name, so nothing leaves the machine.
  '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost',
]

export interface Tab extends AsyncDisposable {
  readonly page: Page
  /** Empty for a healthy page. Chromium also logs each response with an error status as a console error. */
  readonly problems: string[]
}

export async function launchChromium(): Promise<Browser> {
  await ensureChromium(silentProgress)
  return chromium.launch({ executablePath: CHROMIUM, args: FLAGS, timeout: TIMEOUT_MS })
}

/** Opens `url` in a new profile, so tabs share no storage. */
export async function openTab(
  browser: Browser,
  url: string,
  options: BrowserContextOptions = {},
): Promise<Tab> {
  const context = await browser.newContext({
    viewport: { width: 1280, height: 800 },
    locale: 'en-US',
    timezoneId: 'UTC',
    reducedMotion: 'reduce',
    ...options,
  })
  context.setDefaultTimeout(TIMEOUT_MS)
  const problems: string[] = []
  const { origin, protocol } = new URL(url)
  const isForeign = (other: URL): boolean => other.origin !== origin || other.protocol !== protocol
  await context.route(isForeign, async (route) => {
    problems.push(`request to another origin: ${route.request().url()}`)
    await route.abort()
  })
  // Chromium logs most violations itself, but not a blocked eval() whose exception the page catches.
  await context.addInitScript(
    `addEventListener('securitypolicyviolation', (event) =>
      console.error('CSP violation: ' + event.violatedDirective + ' ' + event.blockedURI))`,
  )
  const page = await context.newPage()
  page.on('console', (message) => {
    if (message.type() === 'error' && !message.text().includes(NETWORK_CHANGED))
      problems.push(`console: ${message.text()}`)
  })
  page.on('pageerror', (error) => problems.push(`exception: ${error.message}`))
  await load(page, url)
  return { page, problems, [Symbol.asyncDispose]: () => context.close() }
}

/** Retries if a network change aborts the document or one of its files. A page repeats its own requests. */
async function load(page: Page, url: string): Promise<void> {
  let aborts = 0
  page.on('requestfailed', (request) => {
    if (request.failure()?.errorText === NETWORK_CHANGED && request.resourceType() !== 'fetch') aborts++
  })
  for (let attempt = 1; attempt <= MAX_LOADS; attempt++) {
    const before = aborts
    // Otherwise an address with a fragment would not be loaded again.
    if (attempt > 1) await page.goto('about:blank')
    await page.goto(url).catch((error: unknown) => {
      if (!String(error).includes(NETWORK_CHANGED)) throw error
      aborts++
    })
    if (aborts === before) return
  }
  throw new Error(`network changes aborted ${MAX_LOADS} attempts to load the page`)
}
