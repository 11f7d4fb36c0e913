// Measures the hub's cost for an encoded update, which is decoded twice: to validate it and to merge it. Prints CPU
// seconds per GB of float32 values, for all threads and for the main thread, with and without native kernels.
// node bench/bytes/decoding.ts [repetitions]
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { monitorEventLoopDelay } from 'node:perf_hooks'

import type { Kernels } from '#kernels/kernels.ts'
import { mergeUpdates } from '#federation/aggregation/merge.ts'
import { loadKernels } from '#kernels/native-kernels.ts'
import { zeros } from '#federation/aggregation/reader.ts'
import { referenceKernels } from '#kernels/reference-kernels.ts'
import { createStrategy } from '#federation/aggregation/create-strategy.ts'
import { encodeUpdate } from '#federation/codecs/codec.ts'
import type { UploadCodec } from '#federation/codecs/configuration.ts'
import { updateLayout } from '#federation/codecs/layout.ts'
import { randomUpdate } from '#federation/codecs/testing/updates.ts'
import { UpdateCodec } from '#federation/coordinator/campaign/codec.ts'

const UPDATES = 4
const CODECS: UploadCodec[] = [
  { type: 'Int8', rank: 16 },
  { type: 'Int8', rank: 0 },
  { type: 'Int4', rank: 16 },
  { type: 'TopK', fraction: 0.01 },
  { type: 'SparseTernary', fraction: 0.01 },
  { type: 'Float16' },
]
const tensors = [[1024, 1024], [1024], [2048, 1024], [2048], [256, 128, 3, 3], [256], [10, 2048], [10]].map(
  (shape, index) => ({ name: String(index), shape, trainable: true }),
)
const layout = updateLayout(tensors)
const repetitions = Number(process.argv[2] ?? 9)
const { kernels } = loadKernels()
const dir = await mkdtemp(join(tmpdir(), 'tributary-bench-decoding-'))
try {
  const values = randomUpdate(1, layout)
  for (const codec of CODECS) {
    const path = join(dir, codec.type)
    await writeFile(path, encodeUpdate(values, layout, codec, 1))
    const updateCodec = new UpdateCodec(codec, { tensors, trainableCount: layout.length }, 0)
    const compiled = await measureBest(async () => validateAndMerge(updateCodec, path, kernels))
    const inTypeScript = await measureBest(async () => validateAndMerge(updateCodec, path, referenceKernels))
    console.log(JSON.stringify({ codec, compiled, inTypeScript }))
  }
} finally {
  await rm(dir, { recursive: true, force: true })
}

async function validateAndMerge(codec: UpdateCodec, path: string, using: Kernels): Promise<void> {
  for (let k = 0; k < UPDATES; k++) {
    const verdict = await codec.checkFile(path, using)
    if (verdict?.ok === false) throw new Error(verdict.detail)
  }
  const metadata = { samples: 1, steps: 1, initialLoss: 1, staleness: 0, open: codec.open(path, using) }
  await mergeUpdates({
    strategy: createStrategy({ type: 'FedAvg' }),
    updates: Array.from({ length: UPDATES }, (_, k) => ({ participant: String(k), ...metadata })),
    base: zeros(layout.length),
    parameterCount: layout.length,
    trainableCount: layout.length,
    context: { round: 1, participants: UPDATES, learningRate: 0.1 },
    kernels: using,
    write: async () => Promise.resolve(),
  })
}

interface Cost {
  readonly allThreads: number
  readonly mainThread: number
  readonly longestBlockMs: number
}

/** Takes the minimum of several runs, because background load can only add time. */
async function measureBest(work: () => Promise<void>): Promise<Cost> {
  const gigabytes = (UPDATES * 4 * layout.length) / 1e9
  const runs: Cost[] = []
  for (let turn = 0; turn < repetitions; turn++) {
    const delays = monitorEventLoopDelay({ resolution: 1 })
    const before = { all: process.cpuUsage(), main: process.threadCpuUsage() }
    delays.enable()
    await work()
    delays.disable()
    const seconds = ({ user, system }: NodeJS.CpuUsage): number => (user + system) / 1e6 / gigabytes
    runs.push({
      allThreads: seconds(process.cpuUsage(before.all)),
      mainThread: seconds(process.threadCpuUsage(before.main)),
      longestBlockMs: delays.max / 1e6,
    })
  }
  const least = (of: keyof Cost): number => Number(Math.min(...runs.map((run) => run[of])).toPrecision(3))
  return {
    allThreads: least('allThreads'),
    mainThread: least('mainThread'),
    longestBlockMs: least('longestBlockMs'),
  }
}
