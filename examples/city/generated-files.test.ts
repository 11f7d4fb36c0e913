/* Checks that the committed files match their generators and the manifests. */
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { expect, it, onTestFinished } from 'vitest'

import { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { assertTrainable, readModel } from '#training/index.ts'

import { DATA, DAYS } from '../traffic/history.ts'
import { readIncidents } from '../traffic/incidents.ts'
import { buildGeneratedFiles, buildMap } from './generated-files.ts'
import { readSpec } from './testing/store-messages.ts'

const read = (path: string): Buffer => readFileSync(join(import.meta.dirname, path))
const toDigest = (bytes: Uint8Array): string => `sha256:${createHash('sha256').update(bytes).digest('hex')}`

it.each([...buildGeneratedFiles()])('%s is what generate.ts writes', (path, bytes) => {
  expect(toDigest(read(path))).toBe(toDigest(bytes))
})

it.each(['congestion', 'incidents'])('%s.onnx is trainable and fits its EdgeModel', async (name) => {
  const { source, inputs: [input] = [] } = EdgeModelSpec.parse(readSpec(`${name}-model`))
  const bytes = read(`${name}.onnx`)
  expect(source).toMatchObject({
    storageUri: `configmap://city-models/${name}.onnx`,
    digest: toDigest(bytes),
  })
  const model = readModel(bytes)
  expect(model.inputs[0]?.shape.slice(1)).toEqual([input?.columns?.length, input?.window?.rows])
  await assertTrainable(model)
})

it("places the junctions where the simulation's segments end", () => {
  const places = new Map(buildMap().junctions.map((junction) => [junction.name, junction]))
  const [, ...lines] = readFileSync(join(DATA, 'segments.csv'), 'utf8').trimEnd().split('\n')
  expect([places.size, lines.length]).toEqual([25, 80])
  for (const line of lines) {
    const [, from = '', to = '', , , , x, y] = line.split(',')
    const start = places.get(from)!
    const end = places.get(to)!
    expect(Math.hypot((start.x + end.x) / 2 - Number(x), (start.y + end.y) / 2 - Number(y))).toBeLessThan(5)
  }
})

it('has the blocked lanes that make_data.py draws', { timeout: 60_000 }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'tributary-incidents-'))
  onTestFinished(() => {
    rmSync(folder, { recursive: true })
  })
  execFileSync('python3', [join(DATA, '../make_data.py'), '--incidents-only', '--out', folder])
  for (const day of DAYS) {
    expect(readIncidents(day)).toHaveLength(40)
    expect(readIncidents(day)).toEqual(readIncidents(day, folder))
  }
})
