/*
 * Imports public .tflite files, fine-tunes the int8 models of MLPerf Tiny on four nodes, and runs the results in LiteRT
 * and TensorFlow Lite Micro. TRIBUTARY_BENCH_MEDIA is as for bench/first-run, which credits the data.
 * TRIBUTARY_BENCH_TFLITE names a directory of .tflite files, each named PARENT-DIRECTORY_NAME. The recorded ones are all
 * such files, outside directories named testdata or integration_tests, in the GitHub repositories mlcommons/tiny,
 * tensorflow/tflite-micro, tensorflow/examples, google-ai-edge/mediapipe, breizhn/DTLN, esphome/micro-wake-word-models
 * and kinivi/hand-gesture-recognition-mediapipe.
 * node bench/quantized/main.ts [--out FILE]
 */
import { execFile } from 'node:child_process'
import { mkdtempDisposable, readdir, readFile, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { z } from 'zod'

import { checkoutFolder } from '#build/common/paths.ts'
import { report, row, type Row } from '#build/report/rows.ts'
import { getBenchmarkPython, readRequirements } from '#e2e/clients/python-venv.ts'
import { tryCall } from '#util/attempt.ts'
import { toOnnx } from '#training/tflite/import.ts'
import { readRecord } from '#training/tflite/quantized/record.ts'
import { requantize } from '#training/tflite/quantized/requantize.ts'
import { openVersion } from '#training/tflite/quantized/version.ts'

import { type Task, TASKS, writeCampaign } from './tasks.ts'

const Errors = z.object({ error: z.number(), noise: z.number(), floatError: z.number() })
const Score = z.object({ agreement: z.number(), heldOut: z.number(), unseen: z.number() })
const Scores = z.record(z.enum(['source', 'uncalibrated', 'litert', 'micro']), Score)
const TIMEOUT_MS = 30 * 60_000

const { TRIBUTARY_BENCH_MEDIA: media = '', TRIBUTARY_BENCH_TFLITE: models = '' } = process.env
if (!media || !models) throw new Error('set TRIBUTARY_BENCH_MEDIA and TRIBUTARY_BENCH_TFLITE')
const python = await getBenchmarkPython(await readRequirements(new URL('requirements.txt', import.meta.url)))
await using root = await mkdtempDisposable(join(tmpdir(), 'tributary-quantized-'))
await runPython('prepare.py', media, root.path)
const rows = await measureImports()
for (const task of TASKS) rows.push(...(await measureCampaign(task)))
report({ rows })

async function execute(program: string, ...args: string[]): Promise<string> {
  return (await promisify(execFile)(program, args, { timeout: TIMEOUT_MS })).stdout
}

function runPython(script: string, ...args: string[]): Promise<string> {
  return execute(python, '-B', join(import.meta.dirname, script), ...args)
}

function percent(share: number): string {
  return `${(100 * share).toFixed(1)} %`
}

async function measureImports(): Promise<Row[]> {
  const files = await readdir(models)
  const onnxFile = join(root.path, 'imported.onnx')
  const errors: z.infer<typeof Errors>[] = []
  let imported = 0
  for (const file of files) {
    const bytes = await readFile(join(models, file))
    const onnx = tryCall(() => toOnnx(bytes))
    if (onnx) imported += 1
    if (!onnx || !readRecord(onnx)) continue
    await writeFile(onnxFile, onnx)
    errors.push(
      Errors.parse(JSON.parse(await runPython('compare.py', 'import', join(models, file), onnxFile))),
    )
  }
  const noises = errors.map(({ noise }) => noise).sort((a, b) => a - b)
  const [least, median, most] = [0, noises.length >> 1, -1].map((at) => percent(noises.at(at) ?? NaN))
  const exact = Math.max(...errors.map(({ floatError }) => floatError)).toExponential(0)
  return [
    row({ name: 'public files that import', value: imported, unit: `of ${files.length}`, goal: 24 }),
    row({
      name: `distance from LiteRT over the quantization noise, worst of ${errors.length} quantized files`,
      value: Math.max(...errors.map(({ error, noise }) => error / noise)),
      goal: 1.01,
      direction: 'atMost',
      note: `the noise is ${least} to ${most}, median ${median}; the distance from LiteRT in float32 is at most ${exact}`,
    }),
  ]
}

async function measureCampaign(task: Task): Promise<Row[]> {
  const folder = join(root.path, task.data)
  const out = join(root.path, task.data, 'out')
  await writeCampaign(folder, task, models)
  await execute(
    process.execPath,
    join(checkoutFolder, 'cli/main.ts'),
    'run',
    folder,
    '--skip-alone',
    '--out',
    out,
  )
  const onnx = await readFile(join(out, 'tiny.onnx'))
  const { verdict } = readRecord(onnx) ?? {}
  if (!verdict?.offered) throw new Error(`${task.title}: ${JSON.stringify(verdict)}`)
  const { source, weights } = openVersion(onnx)
  await writeFile(join(out, 'uncalibrated.tflite'), requantize(source.file, weights, []).file)
  return toRows(
    task,
    verdict.quantized ?? NaN,
    Scores.parse(JSON.parse(await runPython('compare.py', 'campaign', folder))),
  )
}

function toRows(
  { title, data }: Task,
  reported: number,
  { source, uncalibrated, litert, micro }: z.infer<typeof Scores>,
): Row[] {
  const isError = data === 'anomalies'
  const format = isError ? (value: number) => value.toPrecision(4) : percent
  const gap = Math.max(...[micro, litert].map(({ heldOut }) => Math.abs(heldOut - reported)))
  const metric = row({
    name: `${title}: ${isError ? 'squared error' : 'accuracy'} against the nodes’ report`,
    value: (100 * gap) / (isError ? reported : 1),
    unit: isError ? '%' : 'points',
    goal: 1,
    direction: 'atMost',
    note:
      `${format(reported)} against ${format(micro.heldOut)} (Micro), ${format(litert.heldOut)} (LiteRT); ` +
      `on the test set, ${format(source.unseen)} before and ${format(micro.unseen)} after`,
  })
  const agreement = row({
    name: `${title}: agreement with float32`,
    value: 100 * Math.min(micro.agreement, litert.agreement),
    unit: '%',
    goal: 98,
    note: `${percent(uncalibrated.agreement)} with the source’s ranges; ${percent(micro.agreement)} (Micro), ${percent(litert.agreement)} (LiteRT)`,
  })
  return isError ? [metric] : [agreement, metric]
}
