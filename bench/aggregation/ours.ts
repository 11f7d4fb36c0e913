// Usage: `ours <updates> <values> [directory of update files]`. Each stdin line configures a strategy; the program
// merges with it and prints the CPU seconds. The prefix `warm` runs many small warm-up merges instead.
import { createInterface } from 'node:readline'
import { readStrategyConfiguration } from '#federation/aggregation/configuration.ts'
import { float32File } from '#federation/aggregation/float32-file.ts'
import { mergeUpdates } from '#federation/aggregation/merge.ts'
import { loadKernels } from '#kernels/native-kernels.ts'
import { inMemory, zeros, type OpenReader } from '#federation/aggregation/reader.ts'
import { createStrategy } from '#federation/aggregation/create-strategy.ts'
import { updatePath, updateValues } from './inputs.ts'

const WARM = { merges: 100, updates: 25, values: 64 }

const [updates = 0, values = 0] = process.argv.slice(2, 4).map(Number)
const dir = process.argv[4]
const { kernels, native, description } = loadKernels()
if (!native) throw new Error(`this benchmark requires the native kernels: ${description}`)
const open =
  dir === undefined
    ? Array.from({ length: updates }, (_, k) => inMemory(updateValues(k, values)))
    : Array.from({ length: updates }, (_, k) => float32File(updatePath(dir, k)))

async function merge(configuration: string, readers: readonly OpenReader[], length: number): Promise<void> {
  const strategy = createStrategy(readStrategyConfiguration(JSON.parse(configuration)))
  const parameterCount = Math.floor(length / (1 + strategy.sections.length))
  await mergeUpdates({
    strategy,
    updates: readers.map((reader, k) => ({
      participant: `node-${String(k).padStart(4, '0')}`,
      samples: 100 + k,
      open: reader,
      steps: 10,
      initialLoss: 1,
      staleness: 0,
    })),
    base: zeros(parameterCount),
    parameterCount,
    trainableCount: parameterCount,
    context: { round: 1, participants: readers.length, learningRate: 0.1 },
    kernels,
    write: async () => Promise.resolve(),
    writeState: strategy.serverState.map(() => async () => Promise.resolve()),
  })
}

async function warm(configuration: string): Promise<void> {
  const small = Array.from({ length: WARM.updates }, (_, k) => inMemory(updateValues(k, WARM.values)))
  for (let turn = 0; turn < WARM.merges; turn++) await merge(configuration, small, WARM.values)
}

process.stdout.write('{}\n')
for await (const line of createInterface(process.stdin)) {
  const [, isWarm, configuration = ''] = /^(warm )?(.*)$/.exec(line) ?? []
  const before = process.cpuUsage()
  await (isWarm ? warm(configuration) : merge(configuration, open, values))
  const { user, system } = process.cpuUsage(before)
  const reply = {
    seconds: (user + system) / 1e6,
    peakBytes: process.resourceUsage().maxRSS * 1024,
  }
  process.stdout.write(`${JSON.stringify(reply)}\n`)
}
