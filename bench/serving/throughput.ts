// Compares requests per processor second with a hand-written FastAPI service, on models that `init` proposes.
import { execFile } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'

import { type Row, row } from '#build/report/rows.ts'
import { Random } from '#training/random.ts'
import { sum } from '#util/sum.ts'

import { cpuSeconds } from '../processes.ts'
import { median } from '../statistics.ts'
import { type InferenceRequest, send } from './requests.ts'
import type { Models, Server } from './servers.ts'

const COLUMNS = Array.from({ length: 30 }, (_, index) => `x${index}`)
const CONNECTIONS = 8
const TURNS = 3
/** By rows per request: the requests of a turn, and the goal. A turn takes the agent about half a second. */
const SIZES = new Map([
  [1, { requests: 2500, goal: 2 }],
  [1000, { requests: 40, goal: 1.5 }],
])
const CLI = fileURLToPath(new URL('../../bin/tributary.mjs', import.meta.url))

export type Services = Readonly<Record<'agent' | 'plain' | 'uvloop', Server>>

const drawRow = (random: Random): number[] => COLUMNS.map(() => random.below(900) / 100)

export async function trainModels(folder: string): Promise<Models> {
  const random = new Random(1)
  const files = ['a.csv', 'b.csv', 'c.csv']
  for (const file of files) {
    const lines = Array.from({ length: 3000 }, () => {
      const values = drawRow(random)
      return `${values.join()},${sum(values.slice(0, 8)) + random.below(8) > 40 ? 'worn' : 'ok'}\n`
    })
    writeFileSync(join(folder, file), `${COLUMNS.join()},state\n${lines.join('')}`)
  }
  const run = async (...args: string[]) =>
    await promisify(execFile)(process.execPath, [CLI, ...args], { cwd: folder })
  for (const [name, ...flags] of [['trees', '--model', 'trees'], ['network']] as const) {
    await run('init', name, '--data', ...files, '--label', 'state', ...flags)
    await run('simulate', name, '--skip-alone', '--out', 'trained')
  }
  const read = (name: string) => readFileSync(join(folder, 'trained', `${name}.onnx`))
  return { trees: read('trees'), network: read('network') }
}

export async function compareThroughput(services: Services): Promise<Row[]> {
  const rows: Row[] = []
  for (const model of ['trees', 'network'])
    for (const form of ['a tensor', 'records'])
      for (const [size, { requests, goal }] of SIZES) {
        const turns = await takeTurns(services, buildRequest(model, form, size), requests)
        const format = (name: keyof Services) => Math.round(median(turns.map((turn) => turn[name])))
        rows.push(
          row({
            name: `Requests per processor second to ${model === 'trees' ? model : 'a network'}, ${size} ${size === 1 ? 'row' : 'rows'} as ${form}, against FastAPI`,
            value: median(turns.map(({ agent, plain }) => agent / plain)),
            goal,
            note: `${format('agent')} against ${format('plain')}; FastAPI with uvloop and httptools ${format('uvloop')}`,
          }),
        )
      }
  return rows
}

function buildRequest(model: string, form: string, size: number): InferenceRequest {
  const random = new Random(2)
  const rows = Array.from({ length: size }, () => drawRow(random))
  const instances = rows.map((values) => Object.fromEntries(COLUMNS.map((name, at) => [name, values[at]])))
  const inputs = [{ name: 'input', shape: [size, COLUMNS.length], datatype: 'FP32', data: rows.flat() }]
  const body = Buffer.from(JSON.stringify(form === 'records' ? { instances } : { inputs }))
  return { model, headers: { 'content-type': 'application/json' }, body }
}

/** A first turn warms up, and is dropped. */
async function takeTurns(services: Services, request: InferenceRequest, requests: number) {
  const measure = async ({ pid, port }: Server): Promise<number> => {
    const before = cpuSeconds([pid])
    let left = requests
    const client = async () => {
      while (left-- > 0) await send(port, request)
    }
    await Promise.all(Array.from({ length: CONNECTIONS }, client))
    return requests / (cpuSeconds([pid]) - before)
  }
  const turns: Record<keyof Services, number>[] = []
  const { agent, plain, uvloop } = services
  for (let turn = 0; turn <= TURNS; turn++)
    turns.push({ agent: await measure(agent), plain: await measure(plain), uvloop: await measure(uvloop) })
  return turns.slice(1)
}
