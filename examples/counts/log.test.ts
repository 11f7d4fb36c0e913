/* Checks that windowing the raw log yields the same samples as the traffic example's prepared files. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { afterAll, beforeAll, expect, it } from 'vitest'

import { openExample, readSamples } from '../campaign.ts'
import { prepare as prepareTraffic } from '../traffic/samples.ts'
import { prepare } from './log.ts'

const NODES = ['a', 'b', 'c', 'd']

let folder: string
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'tributary-counts-'))
})
afterAll(() => {
  rmSync(folder, { recursive: true })
})

it('turns the raw log into the samples and labels of the traffic example', async () => {
  const counts = await openExample('counts')
  const traffic = await openExample('traffic')
  const log = prepare({ nodes: NODES, outDir: join(folder, 'counts'), seed: 1 })
  const prepared = prepareTraffic({ nodes: NODES, outDir: join(folder, 'traffic'), seed: 1 })
  const own = await readSamples(counts, log.test.path)
  const other = await readSamples(traffic, prepared.test.path)
  expect(own.count).toBe(other.count)
  const differ = [...own.y].filter((label, sample) => label !== other.y[sample])
  expect(differ).toEqual([])
  // The second series is the density. The log gives it in vehicles per kilometer, whereas the prepared files scale it.
  const density = (samples: typeof own) => [...samples.x.subarray(10, 20)]
  expect(density(own).map((value) => Math.round((1000 * value) / 60) / 1000)).toEqual(
    density(other).map((value) => Math.round(1000 * value) / 1000),
  )
})
