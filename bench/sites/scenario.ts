// Starts a center, lets simulated sites join, and gives them a campaign. Measures operator and hub in each step.
import { setMaxListeners } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { findCondition } from '#crds/common/find-condition.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { listOperatorWrites } from '#e2e/product/idle.ts'
import { type Center, eventually, startCenter } from '#e2e/sites/center.ts'
import { WARD_MODEL, toModelFile, wardCampaign, wardModel, wardProfile } from '#e2e/sites/manifests.ts'
import type { ReadonlyCache } from '#operator/kube/cache.ts'
import { startInformer } from '#operator/kube/informer.ts'
import { createHarness } from '#operator/kube/testing/harness.ts'
import { type SiteResource, edgeModels, federatedRounds, sites } from '#operator/runtime/custom-resources.ts'
import { createClock } from '#util/clock.ts'
import { residentMegabytes } from '../fleet/cost.ts'
import { cpuSeconds } from '../processes.ts'
import { SimulatedSite } from './simulated-site.ts'

const NAMESPACE = 'default'
const NAME = 'risk'
/** The join and campaign steps end with this wait, to include the reconciles that the operator delays by 5 s. */
const SETTLE_MS = 10_000

export type CenterFigures = Readonly<Record<'operator' | 'hub', number>>

export interface StepCost<Result> {
  readonly result: Result
  readonly cpuSeconds: CenterFigures
  /** Resident memory at the end of the step. */
  readonly megabytes: CenterFigures
  readonly writes: number
}

export interface SitesRun {
  readonly count: number
  /** The result is the seconds until all Sites are Connected. */
  readonly join: StepCost<number>
  readonly rest: StepCost<unknown>
  /** The result is the seconds until all sites have the campaign, and until all Site objects show it as accepted. */
  readonly campaign: StepCost<{ assigned: number; answered: number }>
  readonly openRound: StepCost<unknown>
}

interface Testbed {
  readonly center: Center
  readonly simulated: readonly SimulatedSite[]
  readonly cache: ReadonlyCache<SiteResource>
  readonly signal: AbortSignal
}

export async function measureSites(count: number, restSeconds: number): Promise<SitesRun> {
  const center = await startCenter()
  const clock = createClock({ now: Date.now, monotonic: () => performance.now() })
  const informer = startInformer({ ...createHarness(clock), clock, client: center.client, type: sites })
  const abort = new AbortController()
  setMaxListeners(0, abort.signal)
  const simulated = Array.from({ length: count }, (_, index) => new SimulatedSite(`plant-${index}`))
  const testbed = { center, simulated, cache: informer.cache, signal: abort.signal }
  const rest = () => sleep(restSeconds * 1000)
  try {
    await applyModel(center)
    return {
      count,
      join: await measureStep(center, () => joinAll(testbed)),
      rest: await measureStep(center, rest),
      campaign: await measureStep(center, () => offerCampaign(testbed)),
      openRound: await measureStep(center, rest),
    }
  } finally {
    abort.abort()
    await informer.stop()
    await center.stop()
  }
}

async function measureStep<Result>(center: Center, step: () => Promise<Result>): Promise<StepCost<Result>> {
  const { pid: operator = 0 } = center.operator
  const { pid: hub = 0 } = center.hub
  const writesBefore = (await listOperatorWrites(center)).length
  const before = { operator: cpuSeconds([operator]), hub: cpuSeconds([hub]) }
  const result = await step()
  return {
    result,
    cpuSeconds: { operator: cpuSeconds([operator]) - before.operator, hub: cpuSeconds([hub]) - before.hub },
    megabytes: { operator: residentMegabytes(operator), hub: residentMegabytes(hub) },
    writes: (await listOperatorWrites(center)).length - writesBefore,
  }
}

async function applyModel({ apply, client }: Center): Promise<void> {
  const model = wardModel(NAME, 'None', { serving: { nodeSelector: {}, includeSites: true } })
  await apply(NAMESPACE, wardProfile(), toModelFile('ward', WARD_MODEL), model)
  await eventually('the first version', async () => {
    const found = await client.get(edgeModels, { namespace: NAMESPACE, name: NAME })
    return found?.status?.latestVersion
  })
}

async function joinAll(testbed: Testbed): Promise<number> {
  const { center, simulated, signal } = testbed
  const startMs = performance.now()
  for (const site of simulated) await center.client.apply(sites, site.getManifest(NAMESPACE))
  // Wait until the operator has admitted all Sites. A site that connects too early backs off, which skews the timing.
  await waitForSites(testbed, 'a status', ({ status }) => status !== undefined)
  await Promise.all(simulated.map((site) => site.start(center, signal)))
  await waitForSites(testbed, 'a connection', (site) => findCondition(site, 'Ready')?.reason === 'Connected')
  const seconds = (performance.now() - startMs) / 1000
  await eventually('all sites to serve', () => Promise.resolve(simulated.every((site) => site.isServing)))
  await sleep(SETTLE_MS)
  return seconds
}

/** The first site to accept starts the round, so the operator must add each later site to a running campaign. */
async function offerCampaign(testbed: Testbed): Promise<SitesRun['campaign']['result']> {
  const { center, simulated } = testbed
  const startMs = performance.now()
  await center.apply(NAMESPACE, wardCampaign(NAME, NAME, 1))
  await waitForSites(testbed, 'an answer', ({ status }) => status?.campaigns?.[0]?.state === 'Accepted')
  const answered = (performance.now() - startMs) / 1000
  const lastMs = Math.max(startMs, ...simulated.map(({ assignedMs }) => assignedMs.get(NAME) ?? Infinity))
  await eventually('the first round', async () => {
    const campaign = await center.client.get(federatedRounds, { namespace: NAMESPACE, name: NAME })
    return simulated.length === 0 || campaign?.status?.phase === 'Training'
  })
  await sleep(SETTLE_MS)
  return { assigned: (lastMs - startMs) / 1000, answered }
}

async function waitForSites(
  { cache, simulated }: Testbed,
  what: string,
  isReady: (site: SiteResource) => boolean,
): Promise<void> {
  await waitFor({ what: `all Sites to have ${what}`, timeoutMs: 300_000, intervalMs: 20 }, () =>
    Promise.resolve(cache.list(isReady).length === simulated.length || undefined),
  )
}
