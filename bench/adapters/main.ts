// Fine-tunes MiniLM (downloaded from huggingface.co) with adapters to classify texts by topic. Compares the loss with
// PyTorch PEFT. Also compares adapters with full fine-tuning in two-device campaigns. node bench/adapters/main.ts
// [--out FILE]
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { ensureUnpackedPackage } from '#build/common/unpack-package.ts'
import { run } from '#build/common/run.ts'
import {
  type CompiledModel,
  compileTraining,
  LocalTrainer,
  readModel,
  type Samples,
} from '#training/index.ts'
import { elementCount } from '#training/manifest.ts'
import { Random } from '#training/random.ts'
import { sequentialIndices } from '#training/runtime/samples.ts'

import { getBenchmarkPython, readRequirements } from '#e2e/clients/python-venv.ts'
import { type Plot, report, type Row, row } from '#build/report/rows.ts'
import { ROUNDS, runCampaign } from './campaign.ts'
import { LEARNING_RATES, LORA, TRAINING } from './settings.ts'

const STEPS = 30

const requirements = await readRequirements(new URL('requirements.txt', import.meta.url))
const python = await getBenchmarkPython(requirements)
const dir = await mkdtemp(join(tmpdir(), 'tributary-bench-adapters-'))

async function runPeer(...args: string[]): Promise<string> {
  return await run(python, [join(import.meta.dirname, 'peer.py'), ...args], { timeoutMs: 15 * 60_000 })
}

async function readRows(file: string): Promise<number[][]> {
  const lines = (await readFile(join(dir, file), 'utf8')).trim().split('\n')
  return lines.slice(1).map((line) => line.split(',').map(Number))
}

function toSamples(rows: readonly number[][]): Samples {
  const x = Float32Array.from(rows.flatMap((each) => each.slice(0, -1)))
  return { x, y: Int32Array.from(rows, (each) => each.at(-1) ?? 0), count: rows.length }
}

/** Trains both sides from the same initial parameters on the same batches. */
async function lossCurves(compiled: CompiledModel): Promise<Record<'Tributary' | 'PEFT', number[]>> {
  const { batchSize } = TRAINING
  const rows = (await readRows('data/a/samples.csv')).slice(0, STEPS * batchSize)
  const parameters = new Float32Array(compiled.initialParameters.buffer)
  const learningRate = LEARNING_RATES.adapters
  const seed = 1
  const ours: number[] = []
  const trainer = await LocalTrainer.load(compiled)
  await trainer.trainEpochs({
    parameters,
    samples: toSamples(rows),
    epochs: 1,
    learningRate,
    seed,
    onProgress: ({ loss }) => ours.push(loss),
  })
  await trainer.close()
  const order = sequentialIndices(rows.length)
  new Random(seed).shuffle(order)
  const adapters = compiled.manifest.parameters
    .filter(({ name }) => name.includes('.lora_'))
    .map(
      ({ name, offset, shape }) =>
        [name, [...parameters.subarray(offset, offset + elementCount(shape))]] as const,
    )
  const start = {
    adapters: Object.fromEntries(adapters),
    rows: Array.from(order, (at) => rows[at]),
    learningRate,
    batchSize,
  }
  await writeFile(join(dir, 'start.json'), JSON.stringify(start))
  return { Tributary: ours, PEFT: JSON.parse(await runPeer('train', dir)) as number[] }
}

interface CampaignScore {
  readonly percent: number
  readonly podMegabytes: number
  /** Size of all model parameters. */
  readonly bytes: number
}

/** Runs a campaign and evaluates the published model on held-out texts. */
async function runAndEvaluate(campaign: Parameters<typeof runCampaign>[1]): Promise<CampaignScore> {
  const { published, podMegabytes } = await runCampaign(dir, campaign)
  await runPeer('check', published)
  const compiled = await compileTraining(readModel(await readFile(published)), { ...TRAINING, threads: 2 })
  const trainer = await LocalTrainer.load(compiled)
  const parameters = new Float32Array(compiled.initialParameters.buffer)
  const { metrics } = await trainer.evaluate({ parameters, samples: toSamples(await readRows('unseen.csv')) })
  await trainer.close()
  return { percent: 100 * (metrics.accuracy ?? NaN), podMegabytes, bytes: parameters.byteLength }
}

function buildComparisonRows(name: string, own: CampaignScore, full: CampaignScore): Row[] {
  return [
    row({
      name: `accuracy of ${name} minus full fine-tuning`,
      value: own.percent - full.percent,
      unit: 'points',
      goal: -2,
      note: `${own.percent.toFixed(1)} against ${full.percent.toFixed(1)} % after ${ROUNDS} rounds, one seed`,
    }),
    row({
      name: `peak pod memory against full fine-tuning, ${name}`,
      value: full.podMegabytes / own.podMegabytes,
      goal: 1,
      note: `${own.podMegabytes.toFixed(0)} against ${full.podMegabytes.toFixed(0)} MB`,
    }),
  ]
}

try {
  await runPeer('prepare', dir, join(await ensureUnpackedPackage('fortunes'), 'usr/share/games/fortunes'))
  const model = readModel(await readFile(join(dir, 'model.onnx')))
  const compiled = await compileTraining(model, { ...TRAINING, adapters: LORA })
  const curves = await lossCurves(compiled)
  const learningRate = LEARNING_RATES.adapters
  const exact = await runAndEvaluate({ name: 'exact', learningRate, adapters: LORA })
  const rounded = await runAndEvaluate({
    name: 'rounded',
    learningRate,
    adapters: { ...LORA, baseWeights: 'Int8' },
  })
  const full = await runAndEvaluate({ name: 'whole', learningRate: LEARNING_RATES.whole })
  const bytes = compiled.initialParameters.length
  const rows = [
    row({
      name: `largest loss difference from PEFT over ${STEPS} steps`,
      value:
        1e6 * Math.max(...curves.PEFT.map((loss, step) => Math.abs(loss - (curves.Tributary[step] ?? NaN)))),
      unit: 'millionths',
      goal: 100,
      direction: 'atMost',
    }),
    row({
      name: 'bytes per round, adapters against full fine-tuning',
      value: full.bytes / bytes,
      goal: 100,
      note: `${bytes} against ${full.bytes} bytes each way, without a codec`,
    }),
    ...buildComparisonRows('adapters', exact, full),
    ...buildComparisonRows('adapters on an 8-bit base', rounded, full),
  ]
  const lines: Plot['lines'] = Object.entries(curves).map(([name, losses]) => ({
    name,
    points: losses.map((loss, step) => [step + 1, loss]),
  }))
  const versions = Object.fromEntries(requirements.map((line) => line.split('==') as [string, string]))
  report({ rows, plots: [{ title: 'Loss of each step', x: 'step', y: 'loss', lines }], versions })
} finally {
  await rm(dir, { recursive: true, force: true })
}
