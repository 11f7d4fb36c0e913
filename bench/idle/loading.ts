// Measures an agent's peak and steady memory when loading a model, as a multiple of the file size.
// node bench/idle/loading.ts [MEBIBYTES...]
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { ModelThread } from '#edge-agent/model-server/runtime/model-thread.ts'
import { floatTensor } from '#training/graph/graph.ts'
import { modelBytes, node, x } from '#training/testdata/models.ts'

const MIB = 1024 * 1024
/** Gives each layer a 16 MiB weight matrix. */
const WIDTH = 2048
const LAYER_MIB = (WIDTH * WIDTH * 4) / MIB

const [first, ...rest] = process.argv.slice(2)
if (first === '--load') await load(rest[0] ?? '')
else measure(first === undefined ? [64, 256, 512] : [first, ...rest].map(Number))

function measure(sizes: number[]): void {
  const dir = mkdtempSync(join(tmpdir(), 'loading-'))
  try {
    for (const size of sizes) {
      const path = join(dir, `${size}.onnx`)
      writeFileSync(path, denseModel(Math.max(1, Math.round(size / LAYER_MIB))))
      process.stdout.write(
        execFileSync(process.execPath, [import.meta.filename, '--load', path], { encoding: 'utf8' }),
      )
      rmSync(path)
    }
  } finally {
    rmSync(dir, { recursive: true })
  }
}

function denseModel(layers: number): Uint8Array {
  const names = Array.from({ length: layers }, (_, layer) => (layer === layers - 1 ? 'y' : `h${layer}`))
  // Each layer gets different weights, because identical layers would be deduplicated.
  const weights = (layer: number) =>
    floatTensor(new Float32Array(WIDTH * WIDTH).fill(layer / 1000), [WIDTH, WIDTH])
  return modelBytes({
    nodes: names.map((name, layer) => node('MatMul', [names[layer - 1] ?? 'x', `w${layer}`], name)),
    initializers: Object.fromEntries(names.map((_, layer) => [`w${layer}`, weights(layer + 1)])),
    inputs: [x('batch', WIDTH)],
  })
}

/** Runs in a separate process, because peak RSS is tracked over a process's lifetime. */
async function load(path: string): Promise<void> {
  const before = readMemory('VmRSS')
  const bytes = readFileSync(path)
  const size = bytes.byteLength
  const thread = await ModelThread.load(
    new URL('../../edge-agent/model-server/runtime/worker.ts', import.meta.url),
    bytes,
  )
  const times = (field: string) => ((readMemory(field) - before) / size).toFixed(1)
  process.stdout.write(
    `${Math.round(size / MIB)} MiB: ${times('VmHWM')} times while it is loaded, ${times('VmRSS')} afterwards\n`,
  )
  await thread.terminate()
}

function readMemory(field: string): number {
  const status = readFileSync('/proc/self/status', 'utf8')
  return 1024 * Number(new RegExp(`^${field}:\\s*(\\d+) kB`, 'm').exec(status)?.[1])
}
