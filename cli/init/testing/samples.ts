// Invented data of each kind of source, with the flags that `init` needs for it.
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { stringify } from 'yaml'
import { IMAGES, TABLE, writeFiles } from '#simulation/testing/media-folder.ts'
import { Random } from '#training/random.ts'
import { modelBytes } from '#training/testdata/models.ts'
import type { InitFlags } from '../flags.ts'
import { buildModel } from '../model/build-model.ts'

/** Writes sample data into `dir`, and returns the flags for `init`. */
type Sample = (dir: string) => InitFlags
type Columns = Record<string, (row: number, node: number) => string | number>

const NODES = ['north', 'south', 'west']
const ROWS = 120
const NOISE = new Float32Array(4096)
new Random(7).fillUniform(NOISE)
const draw = (row: number, stream: number): number => NOISE[(row + 401 * stream) % NOISE.length] ?? 0
const hour = (row: number): string => new Date(Date.UTC(2025, 0, 1, row)).toISOString()

function write(path: string, content: string | Uint8Array): string {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, content)
  return path
}

function writeTables(dir: string, columns: Columns, nodes = NODES): string[] {
  return nodes.map((name, node) => {
    const rows = Array.from({ length: ROWS }, (_, row) =>
      Object.values(columns).map((make) => make(row, node)),
    )
    return write(
      join(dir, `${name}.csv`),
      [Object.keys(columns), ...rows].map((row) => `${row.join()}\n`).join(''),
    )
  })
}

const CUSTOMERS: Columns = {
  id: (row, node) => 1000 * node + row,
  fee: (row, node) => (row % 17 ? (90 * draw(row, node)).toFixed(2) : ''),
  plan: (row) => ['basic', 'pro', 'NA', 'team'][row % 4] ?? '',
  seats: (row, node) => Math.floor(9 * draw(row, node + 3)),
  churned: (row, node) => (draw(row, node + 6) < 0.3 ? 'yes' : 'no'),
}
const VISITS: Columns = {
  patient: (row, node) => 100 * node + Math.floor(row / 4),
  pulse: (row, node) => (60 + 30 * draw(row, node)).toFixed(1),
  score: (row, node) => (10 * draw(row, node + 3)).toFixed(2),
}
const PUMPS: Columns = {
  at: (row) => hour(row),
  pump: (_row, node) => `P${node}`,
  heat: (row, node) => (40 + 9 * draw(row, node)).toFixed(1),
  load: (row, node) => draw(row, node + 3).toFixed(2),
}
const TAGS: Columns = {
  time: (row) => hour(Math.floor(row / 2)),
  tag: (row) => (row % 2 ? 'flow' : 'level'),
  value: (row, node) => (50 * draw(row, node)).toFixed(1),
  quality: (row) => (row % 31 === 5 ? 0 : 192),
}

function describeSites(dir: string): string[] {
  return NODES.map((site, at) => {
    const columns = [
      { name: 'patient', type: 'Identifier' },
      { name: 'temp', type: 'Number', quantiles: { p5: 36, p25: 36.6, p50: 37, p75: 37.4, p95: 38 + at } },
      { name: 'dose', type: 'Number', values: { 0: 0.6 }, others: 0.4, quantiles: { p25: 20, p75: 90 } },
      { name: 'sex', type: 'Category', values: { F: 0.5, M: 0.5 } },
      { name: 'sick', type: 'Number', values: { 0: 0.7, 1: 0.3 } },
    ]
    const datasets = [{ name: 'visits', floor: 10, rows: 500, groupBy: ['patient'], groups: 200, columns }]
    return write(
      join(dir, `${site}.yaml`),
      stringify({ kind: 'SiteDescription', formatVersion: 1, site, datasets }),
    )
  })
}

function writeMedia(
  dir: string,
  { model, makeFiles }: Pick<typeof IMAGES, 'model' | 'makeFiles'>,
): InitFlags {
  for (const [seed, name] of NODES.entries()) writeFiles(join(dir, name), makeFiles(seed))
  return { data: NODES.map((name) => join(dir, name)), model: write(join(dir, 'm.onnx'), modelBytes(model)) }
}

export const SAMPLES: Record<string, Sample> = {
  classes: (dir) => ({ data: writeTables(dir, CUSTOMERS), label: 'churned' }),
  'split-trees': (dir) => ({
    data: writeTables(dir, CUSTOMERS, ['all']),
    nodes: 2,
    label: 'churned',
    model: 'trees',
  }),
  'own-model': (dir) => ({
    data: writeTables(dir, CUSTOMERS),
    label: 'churned',
    model: write(
      join(dir, 'm.onnx'),
      buildModel({ task: 'classification', inputs: 5, outputs: 2, rows: ROWS }),
    ),
  }),
  subjects: (dir) => ({ data: writeTables(dir, VISITS), label: 'score', model: 'linear' }),
  guarantee: (dir) => ({ data: writeTables(dir, VISITS), label: 'score', epsilon: 3 }),
  anomalies: (dir) => ({ data: writeTables(dir, PUMPS), task: 'anomalies' }),
  forecast: (dir) => ({ data: writeTables(dir, PUMPS), label: 'heat', horizon: 2, set: ['missing=-1'] }),
  'long-table': (dir) => ({ data: writeTables(dir, TAGS), label: 'flow', horizon: 1 }),
  events: (dir) => ({
    data: writeTables(dir, PUMPS),
    events: write(join(dir, 'log.csv'), `opened,asset\n${hour(50)},P0\n${hour(70)},P1\n${hour(130)},P2\n`),
    within: 86_400,
    model: 'trees',
  }),
  sites: (dir) => ({ data: describeSites(dir), label: 'sick' }),
  'sites-numbers': (dir) => ({ data: describeSites(dir), label: 'temp', epsilon: 3 }),
  images: (dir) => writeMedia(dir, IMAGES),
  'image-table': (dir) => writeMedia(dir, TABLE),
}

/** The MQTT messages of three tanks. Besides its readings, each has a device address and a message counter. */
export const UPLINKS = Array.from({ length: ROWS }, (_, row) => {
  const arrivedMs = Date.UTC(2026, 0) + 1000 * Math.floor(row / 3)
  const object = {
    level: 40 + 9 * draw(row, 0),
    recipe: 10 + Math.floor(3 * draw(row, 1)),
    state: draw(row, 2) < 0.2 ? 'stop' : 'run',
    fault: Number(draw(row, 3) < 0.3),
  }
  const content = { devAddr: `00ab3c0${row % 3}`, f_cnt: 500 + Math.floor(row / 3), object }
  return { topic: `up/tank${row % 3}`, payload: Buffer.from(JSON.stringify(content)), arrivedMs }
})
