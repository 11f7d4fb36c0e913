// Checks the names that alerts, dashboards and their guides share with the programs.
import { readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { Registry } from 'prom-client'
import { pino } from 'pino'
import { describe, expect, it } from 'vitest'
import { Catalog } from '#edge-agent/model-server/install/catalog.ts'
import { AgentMetrics } from '#edge-agent/model-server/monitoring/metrics.ts'
import { hubMetrics } from '#federation/coordinator/server/metrics.ts'
import { registerCollectionMetrics } from '#hub/api/collection.ts'
import { registerRoundExportMetrics } from '#hub/export/rounds/metrics.ts'
import { startRetention } from '#hub/retention/retention.ts'
import { createTwinsApiMetrics } from '#hub/twins/metrics.ts'
import { registerTwinMetrics } from '#hub/twins/store/metrics.ts'
import { createExpiryGauge } from '#operator/bootstrap/follow-trust.ts'
import { Cache } from '#operator/kube/cache.ts'
import { createKubeMetrics } from '#operator/kube/metrics.ts'
import { registerBackupMetric } from '#operator/metrics/backup.ts'
import { registerObjectMetrics } from '#operator/metrics/object-metrics.ts'
import { ObjectMetricsSettings } from '#operator/metrics/settings.ts'
import { ALERT_NAMES, ALERTS } from './alerts.ts'
import { dashboardFiles } from './templates.ts'

const readGuide = (name: string): string =>
  readFileSync(new URL(`../../docs/guides/${name}.md`, import.meta.url), 'utf8')
const findMetrics = (text: string): string[] => [...new Set(text.match(/\b(tributary|process)_[a-z_]+/g))]

/** Registers the metrics of operator, hub and agent. Nothing is collected, so their sources may be empty. */
async function listRegisteredMetrics(): Promise<string[]> {
  const registry = new Registry()
  const cache = new Cache<never>(() => undefined)
  const caches = {
    budgets: cache,
    campaigns: cache,
    models: cache,
    profiles: cache,
    nodes: cache,
    ownPods: cache,
  }
  createKubeMetrics(registry)
  createExpiryGauge(registry)
  registerBackupMetric(registry, {} as never, '')
  registerObjectMetrics(registry, {
    caches,
    settings: ObjectMetricsSettings.parse({}),
    isLeader: () => true,
    now: () => 0,
  })
  hubMetrics(registry, () => new Map())
  registerCollectionMetrics(registry, {} as never)
  createTwinsApiMetrics(registry)
  registerTwinMetrics(registry, {} as never)
  registerRoundExportMetrics(registry, () => 0)
  const options = { directory: tmpdir(), registry, logger: pino({ enabled: false }) }
  await startRetention(options, { models: { all: () => [] } } as never)()
  new AgentMetrics(new Catalog(), undefined, registry)
  return registry.getMetricsAsArray().map(({ name }) => name)
}

const registered = await listRegisteredMetrics()
const isRegistered = (name: string): boolean =>
  registered.includes(name.replace(/_seconds_(bucket|sum|count)$/, '_seconds'))

describe('metrics', () => {
  it.each([
    { name: 'alerts', text: JSON.stringify(ALERTS) },
    { name: 'dashboards', text: Object.values(dashboardFiles()).join() },
    { name: 'guides', text: readGuide('monitoring') + readGuide('runbook') },
  ])('in the $name exist', ({ text }) => {
    expect(findMetrics(text).length).toBeGreaterThan(15)
    expect(findMetrics(text).filter((name) => !isRegistered(name))).toEqual([])
  })

  it('are all documented', () => {
    const documented = findMetrics(readGuide('monitoring'))
    expect(registered.filter((name) => name.startsWith('tributary_') && !documented.includes(name))).toEqual(
      [],
    )
  })
})

describe('the runbook', () => {
  it("has one section for each alert, whose anchor is the alert's name", () => {
    expect(readGuide('runbook').match(/(?<=^## ).+/gm)).toEqual(ALERT_NAMES)
  })
})
