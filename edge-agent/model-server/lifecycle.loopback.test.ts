import { mkdir, mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { pino } from 'pino'
import { expect, it } from 'vitest'

import type { ModelVersionManifest } from '#federation/artifact/manifest.ts'

import { PredictionDrift } from './monitoring/prediction-drift.ts'
import { withServer } from './lifecycle.ts'
import { ENTRY } from '../testing/edge-process.ts'

it('keeps the drift counts of an installed model that fails to load', async () => {
  const stateFolder = await mkdtemp(join(tmpdir(), 'tributary-serving-'))
  await mkdir(join(stateFolder, 'models', 'city', 'traffic'), { recursive: true })
  const file = join(stateFolder, 'answer-drift.json')
  const drift = new PredictionDrift({ file })
  const manifest: ModelVersionManifest = {
    namespace: 'city',
    name: 'traffic',
    uid: 'uid',
    version: 1,
    created: '2026-01-01T00:00:00Z',
    model: { digest: 'sha256:1', size: 1 },
    metrics: {},
    participants: 0,
    samples: 0,
  }
  const prediction = { name: 'y', kind: 'class' as const, width: 1, values: Float64Array.of(1) }
  drift.add({ manifest, predictions: [prediction], classOutput: undefined })
  await drift.save([manifest])
  const counted = await readFile(file, 'utf8')
  const options = {
    stateFolder,
    host: '127.0.0.1',
    port: 0,
    keys: [],
    threadEntry: ENTRY,
    softwareVersion: 'test',
    log: pino({ level: 'silent' }),
    signal: new AbortController().signal,
  }
  await withServer(options, async () => Promise.resolve())
  expect(await readFile(file, 'utf8')).toBe(counted)
  await rm(stateFolder, { recursive: true })
})
