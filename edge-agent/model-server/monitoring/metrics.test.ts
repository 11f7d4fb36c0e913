import { expect, it } from 'vitest'

import { Catalog } from '../install/catalog.ts'
import { AgentMetrics } from './metrics.ts'

const MODEL = { namespace: 'city', name: 'traffic' }

function setUp() {
  const catalog = new Catalog()
  catalog.require(MODEL)
  const metrics = new AgentMetrics(catalog)
  const listVersions = async (metric: string): Promise<number[]> => {
    const pattern = new RegExp(`^tributary_agent_inference_${metric}\\{.*version="(\\d+)"`, 'gm')
    return [...(await metrics.text()).matchAll(pattern)].map(([, version]) => Number(version)).sort()
  }
  return { catalog, metrics, listVersions }
}

it('keeps the request series of the three versions that were used last', async () => {
  const { metrics, listVersions } = setUp()
  const finishLate = metrics.startInference({ ...MODEL, version: 2 })
  for (const version of [1, 2, 3, 1, 4]) metrics.startInference({ ...MODEL, version })(200)
  finishLate(500)
  expect(await listVersions('requests_total')).toEqual([1, 3, 4])
  expect(await listVersions('seconds_count')).toEqual([1, 3, 4])
})

it('drops the request series of a removed model', async () => {
  const { catalog, metrics, listVersions } = setUp()
  metrics.startInference({ ...MODEL, version: 1 })(200)
  expect(await listVersions('requests_total')).toEqual([1])
  catalog.remove(MODEL)
  expect(await listVersions('requests_total')).toEqual([])
  expect(await listVersions('seconds_count')).toEqual([])
})
