import { Registry } from 'prom-client'
import { expect, it } from 'vitest'
import type { KubeClient } from '../kube/api.ts'
import { registerBackupMetric } from './backup.ts'

it('has a sample only while the Lease exists, and keeps it while the API server fails', async () => {
  const registry = new Registry()
  const fail = () => Promise.reject(new Error('timed out'))
  const find = () => Promise.resolve({ spec: { renewTime: '1970-01-01T00:01:00.000000Z' } })
  const miss = () => Promise.resolve(undefined)
  const responses = [fail, miss, find, fail, miss]
  const client = { withTimeout: () => ({ get: responses.shift() }) }
  registerBackupMetric(registry, client as unknown as KubeClient, 'tributary-system')
  const scrapes: unknown[] = []
  while (responses.length > 0) {
    const [metric] = await registry.getMetricsAsJSON()
    scrapes.push(metric?.values.map(({ value }) => value))
  }
  expect(scrapes).toEqual([[], [], [60], [60], []])
})
