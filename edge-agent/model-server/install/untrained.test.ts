import { expect, it, onTestFinished } from 'vitest'

import { withCampaignSettings } from '#training/data/data.ts'
import { ENTRY } from '../../testing/edge-process.ts'
import { publish } from '../../testing/published-models.ts'
import { createInferenceApi } from '../http/api.ts'
import { AgentMetrics } from '../monitoring/metrics.ts'
import { ModelThread } from '../runtime/model-thread.ts'
import { ModelStore } from '../store/store.ts'
import { TfliteFiles } from '../store/tflite-files.ts'
import { Catalog } from './catalog.ts'

const body = JSON.stringify({ inputs: [{ name: 'x', shape: [1, 3], datatype: 'FP32', data: [1, 2, 3] }] })

it.each([
  { untrained: [], round: 0, says: undefined },
  {
    untrained: ['Weights', 'Scales'],
    round: 0,
    says: 'version 1 of traffic still has its generated weights',
  },
  { untrained: ['Scales'], round: 0, says: 'has not learned its scales yet' },
  { untrained: ['LocalParameters'], round: 0, says: 'needs personal parameters' },
  { untrained: ['LocalParameters'], round: 3, says: undefined },
  { untrained: undefined, round: 0, says: 'needs personal parameters' },
])('answers for $untrained with personal parameters of round $round', async ({ untrained, round, says }) => {
  const { manifest, model } = publish({ signed: { untrained } })
  // Without a signed entry, the file's own mark counts.
  const file = untrained ? model : withCampaignSettings(model, { lacksLocalParameters: true })
  const thread = await ModelThread.load(ENTRY, file)
  onTestFinished(async () => await thread.terminate())
  const catalog = new Catalog()
  const personal = { round, triedRound: round, reason: '', message: '' }
  catalog.activate({ manifest, manifestDigest: '', thread, personal })
  const options = { softwareVersion: '', started: () => true, maximumBodyBytes: 1e6 }
  const app = createInferenceApi({ ...options, catalog, metrics: new AgentMetrics(catalog) })
  const inference = await app.request('/v2/models/traffic/infer', { method: 'POST', body })
  const paths = ['models/traffic/ready', 'models/traffic', 'health/ready?scope=pod', 'health/ready']
  const others = await Promise.all(paths.map(async (path) => (await app.request(`/v2/${path}`)).status))
  const status = says ? 503 : 200
  expect([inference.status, ...others]).toEqual([status, status, 200, 200, 200])
  expect(await inference.text()).toContain(says ?? '"outputs"')
  expect(catalog.counts.get(manifest, 'errorRate')).toMatchObject({ bad: 0, total: says ? 0 : 1 })
})

it.each([
  ['Scales', 'has not learned its scales yet'],
  ['LocalParameters', 'has untrained local parameters'],
])('gives microcontrollers no version that lacks its %s', async (part, says) => {
  const { manifest } = publish()
  const files = new TfliteFiles({ store: new ModelStore('unused'), keys: [] })
  await expect(
    files.readManifest({ ...manifest, tflite: manifest.model, untrained: [part] }),
  ).rejects.toThrow(says)
})
