// Compares LocalTrainer with eager PyTorch and, if time allows, torch.compile. Uses CPU time for one thread and
// wall-clock time for two. Also compares peak memory. node bench/training/main.ts [--models 2nn,cnn] [--rounds 9]
// [--seconds 330] [--threads 1,2] [--no-compile] [--out FILE]
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'

import { convolutionalNetwork, twoLayerNetwork } from '../models.ts'
import { getBenchmarkPython, readRequirements } from '#e2e/clients/python-venv.ts'
import { formatRow, report, type Row } from '#build/report/rows.ts'
import { TrainerProcess } from './trainer-process.ts'
import { type Case, compareMemory, type Pair, compareSpeed, type CompareOptions } from './compare.ts'

/** Steps per epoch at batch size 10, chosen so that all models take similar time. Halved for batch size 50. */
const STEPS: Readonly<Record<string, number>> = {
  '2nn': 200,
  cnn: 20,
  resnet: 20,
  mobilenet: 20,
  'lstm-12': 100,
  'lstm-96': 40,
  gru: 100,
  tcn: 60,
  transformer: 60,
}
/** Steps per epoch of the image models at 224 × 224. bench/images runs them, with SGD and batch size 8. */
const IMAGE_STEPS: Readonly<Record<string, number>> = { 'resnet-18': 2, 'mobilenet-v3': 6 }
const IMAGE_BATCH = 8
const IMAGE_SECONDS = 25
const MODELS = Object.keys({ ...STEPS, ...IMAGE_STEPS })
/** These models are built in TypeScript. The remaining models are exported from PyTorch. */
const OWN_MODELS: Readonly<Record<string, (seed: number) => Uint8Array>> = {
  '2nn': twoLayerNetwork,
  cnn: convolutionalNetwork,
}
/** torch.compile takes up to a minute per case, so it runs only for the main models at one batch size. */
const COMPILED = ['2nn', 'cnn', 'transformer']
const COMPILE_SECONDS = 60
const TIMEOUT_SECONDS = 120
/** Each case gets at least this much time, even if earlier cases have used up the total budget. */
const MIN_SECONDS = 1

const { values: options } = parseArgs({
  options: {
    models: { type: 'string', default: Object.keys(STEPS).join() },
    rounds: { type: 'string', default: '9' },
    seconds: { type: 'string', default: '330' },
    threads: { type: 'string', default: '1,2' },
    compile: { type: 'boolean', default: true },
    out: { type: 'string' },
  },
  allowNegative: true,
})
const models = options.models.split(',').filter((name) => MODELS.includes(name))
const python = await getBenchmarkPython(await readRequirements(new URL('requirements.txt', import.meta.url)))
const WORKER = new URL('worker.ts', import.meta.url).pathname
const PEER = new URL('peer.py', import.meta.url).pathname
const dir = await mkdtemp(join(tmpdir(), 'tributary-bench-training-'))
const modelPath = (model: string): string => join(dir, `${model}.onnx`)

function newPair(threads: number): Pair {
  return {
    ours: new TrainerProcess(process.execPath, [WORKER, String(threads)]),
    peer: new TrainerProcess(python, [PEER, String(threads)]),
  }
}

async function withPair<T>(threads: number, use: (pair: Pair) => Promise<T>): Promise<T> {
  const pair = newPair(threads)
  try {
    return await use(pair)
  } finally {
    pair.ours.close()
    pair.peer.close()
  }
}

/** Target speedup: at least 1 everywhere, and higher for McMahan's models with SGD. */
function getGoal({ model, optimizer, batch, threads }: Case): number {
  if (optimizer === 'SGD' && model === '2nn' && batch === 10 && threads === 1) return 4
  if (optimizer === 'SGD' && model === 'cnn') return threads === 1 ? 1.3 : 1.5
  return 1
}

function rulesFor(each: Case, seconds: number): CompareOptions {
  const steps = STEPS[each.model] ?? IMAGE_STEPS[each.model] ?? 20
  return {
    file: modelPath(each.model),
    steps: each.batch > 10 ? Math.ceil(steps / 2) : steps,
    // The optimizer is a negligible part of an image model's step.
    ways: each.model in IMAGE_STEPS ? ['eager'] : ['eager', 'eager fused'],
    peer: 'PyTorch eager',
    rounds: Number(options.rounds),
    // Compiling and warming up an image model would use up its share.
    seconds: each.model in IMAGE_STEPS ? Math.max(seconds, IMAGE_SECONDS) : seconds,
    limitSeconds: TIMEOUT_SECONDS,
    goal: getGoal(each),
  }
}

function logRow(row: Row): Row {
  process.stderr.write(`${formatRow(row)}\n`)
  return row
}

/** Runs the cases in sequence in the same two processes. Unused time carries over to later cases. */
async function compareAll(cases: readonly Case[]): Promise<Row[]> {
  const rows: Row[] = []
  const end = performance.now() + Number(options.seconds) * 1000
  for (const threads of new Set(cases.map((each) => each.threads))) {
    await withPair(threads, async (pair) => {
      for (const each of cases.filter((candidate) => candidate.threads === threads)) {
        const left = (end - performance.now()) / 1000 / (cases.length - rows.length)
        const seconds = Math.max(left, MIN_SECONDS)
        rows.push(logRow(await compareSpeed(pair, each, rulesFor(each, seconds))))
      }
    })
  }
  return rows
}

async function compareCompiled(each: Case): Promise<Row> {
  const rules: CompareOptions = {
    ...rulesFor(each, 5),
    ways: ['compiled'],
    peer: 'torch.compile',
    limitSeconds: COMPILE_SECONDS,
    goal: 1,
  }
  return logRow(await withPair(each.threads, (pair) => compareSpeed(pair, each, rules)))
}

async function exportModels(): Promise<string> {
  return await withPair(1, async ({ peer }) => {
    for (const model of models) {
      const own = OWN_MODELS[model]
      if (own) await writeFile(modelPath(model), own(1))
      else await peer.request({ do: 'export', model, file: modelPath(model) }, TIMEOUT_SECONDS)
    }
    return await peer.getTorchVersion()
  })
}

function listCases(model: string, threads: number): Case[] {
  if (model in IMAGE_STEPS) return [{ model, optimizer: 'SGD', batch: IMAGE_BATCH, threads }]
  return (['SGD', 'Adam'] as const).flatMap((optimizer) =>
    [10, 50].map((batch): Case => ({ model, optimizer, batch, threads })),
  )
}

const cases = options.threads
  .split(',')
  .map(Number)
  .flatMap((threads) => models.flatMap((model) => listCases(model, threads)))
const oneThread = cases.filter(({ threads }) => threads === 1)
const forCompiled = oneThread.filter(({ model, optimizer, batch }) => {
  return options.compile && COMPILED.includes(model) && optimizer === 'SGD' && batch === 10
})
const forMemory = oneThread.filter(({ model, batch }) => model in OWN_MODELS && batch === 50)

try {
  const torch = await exportModels()
  const rows = await compareAll(cases)
  for (const each of forCompiled) rows.push(await compareCompiled(each))
  for (const each of forMemory) {
    rows.push(logRow(await withPair(1, (pair) => compareMemory(pair, each, rulesFor(each, 0)))))
  }
  report({ rows, versions: { torch } })
} finally {
  await rm(dir, { recursive: true, force: true })
}
