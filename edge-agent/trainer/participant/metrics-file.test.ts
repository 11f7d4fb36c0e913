import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { expect, it, onTestFinished } from 'vitest'

import { readMetrics, saveMetrics } from './metrics-file.ts'

it('returns the metrics only for the update that they describe', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'metrics-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  const path = join(folder, 'metrics.json')
  const update = { key: 'round 1', digest: 'a' }
  const metrics = { training: {}, received: {} }
  expect(await readMetrics(path, update)).toBeUndefined()
  await saveMetrics(path, update, metrics)
  expect(await readMetrics(path, update)).toEqual(metrics)
  expect(await readMetrics(path, { ...update, key: 'round 2' })).toBeUndefined()
  expect(await readMetrics(path, { ...update, digest: 'b' })).toBeUndefined()
})
