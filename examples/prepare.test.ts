/* Tests that each example's `prepare` is deterministic and writes every sample to exactly one node or the test set. */
import { createHash } from 'node:crypto'
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { afterAll, beforeAll, describe, expect, it } from 'vitest'

import { prepare as prepareDigits } from './digits/samples.ts'
import type { PreparedData, PreparedFile } from './prepared.ts'
import { DAYS, readSegments } from './traffic/history.ts'
import { prepare as prepareTraffic } from './traffic/samples.ts'

const ROWS_PER_DAY = 80 * 720
const NODES = ['edge-a', 'edge-b', 'edge-c', 'edge-d']

/** Generous, for a machine busy with other tests. `prepare` takes about a second on an idle machine. */
const TIMEOUT_MS = 60_000

let folder: string

beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'tributary-examples-'))
})
afterAll(() => {
  rmSync(folder, { recursive: true, force: true })
})

const EXAMPLES = [
  { name: 'digits', prepare: prepareDigits, rows: 5000, tested: 1000 },
  { name: 'traffic', prepare: prepareTraffic, rows: ROWS_PER_DAY * DAYS.length, tested: ROWS_PER_DAY },
]

describe.each(EXAMPLES)('prepare ($name)', ({ name, prepare, rows, tested }) => {
  let data: PreparedData

  beforeAll(() => {
    data = prepare({ nodes: NODES, outDir: join(folder, name), seed: 1 })
  }, TIMEOUT_MS)

  it('writes one file per node, one test set and nothing else', () => {
    const files = readdirSync(join(folder, name), { recursive: true, encoding: 'utf8' }).toSorted()
    expect(files).toEqual([...NODES.flatMap((node) => [node, join(node, 'samples.csv')]), 'test.csv'])
  })

  it('puts every sample in exactly one place: on one node or in the test set', () => {
    expect([...data.nodes.keys()]).toEqual(NODES)
    const counts = listFiles(data).map((file) => readRows(file).length)
    expect(counts).toEqual(listFiles(data).map((file) => file.rows))
    expect(data.test.rows).toBe(tested)
    expect(Math.min(...counts)).toBeGreaterThanOrEqual(100)
    // All samples are distinct, so a duplicate row would mean that a sample was written twice.
    const all = listFiles(data).flatMap(readRows)
    expect(all).toHaveLength(rows)
    expect(new Set(all).size).toBe(rows)
  })

  it('splits the same samples differently for a different seed', () => {
    const other = prepare({ nodes: NODES, outDir: join(folder, `${name}-other`), seed: 2 })
    expect(hashFiles(other)).not.toEqual(hashFiles(data))
    const difference = new Set(listFiles(other).flatMap(readRows)).symmetricDifference(
      new Set(listFiles(data).flatMap(readRows)),
    )
    expect(difference.size).toBe(0)
  })

  it('writes identical bytes for the same request', () => {
    const again = prepare({ nodes: NODES, outDir: join(folder, `${name}-again`), seed: 1 })
    expect(hashFiles(again)).toEqual(hashFiles(data))
  })

  it.each([
    { nodes: [], message: /0 nodes: expected/ },
    { nodes: ['a', 'a', 'b', 'c'], message: /node a is named twice/ },
    { nodes: ['a', '../b', 'c', 'd'], message: /node "\.\.\/b": expected the name of a Kubernetes node/ },
  ])('rejects the node list $nodes', ({ nodes, message }) => {
    expect(() => prepare({ nodes, outDir: join(folder, 'refused'), seed: 1 })).toThrow(message)
  })
})

describe('traffic data', () => {
  it('gives each district 20 segments, with neighbors only inside the district', () => {
    const segments = readSegments()
    const districts = Map.groupBy(segments, ({ district }) => district)
    expect([...districts.values()].map((own) => own.length)).toEqual([20, 20, 20, 20])
    for (const { district, upstream, downstream } of segments) {
      const around = [...upstream, ...downstream].map((place) => segments[place]?.district)
      expect(new Set(around)).toEqual(new Set([district]))
    }
  })
})

function listFiles(data: PreparedData): PreparedFile[] {
  return [...data.nodes.values(), data.test]
}

function readRows({ path }: PreparedFile): string[] {
  return readFileSync(path, 'utf8').trimEnd().split('\n').slice(1)
}

function hashFiles(data: PreparedData): string[] {
  return listFiles(data).map(({ path }) => createHash('sha256').update(readFileSync(path)).digest('hex'))
}
