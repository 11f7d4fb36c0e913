/*
 * Folders of images: preprocessing against torchvision, fine-tuning and full training steps against PyTorch, and a pod's
 * memory as the folder grows. Downloads timm/resnet18.a1_in1k from huggingface.co.
 * node bench/images/main.ts [--out FILE]
 */
import { execFile } from 'node:child_process'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { z } from 'zod'

import { report, Result, row, type Row } from '#build/report/rows.ts'
import { getBenchmarkPython, readRequirements } from '#e2e/clients/python-venv.ts'

import { runCampaign } from './campaign.ts'
import { compareTensors } from './tensors.ts'

const Peer = z.object({ loop: z.number(), cached: z.number(), versions: z.record(z.string(), z.string()) })

const IMAGENET = { resize: 256, crop: 224, mean: [0.485, 0.456, 0.406], std: [0.229, 0.224, 0.225] }
const ROUNDS = 10
const DEFAULT_POD_MEGABYTES = 2 ** 30 / 1e6
const TIMEOUT_MS = 60 * 60_000

const python = await getBenchmarkPython(await readRequirements(new URL('requirements.txt', import.meta.url)))
const root = await mkdtemp(join(tmpdir(), 'tributary-images-'))
try {
  await runPython('prepare.py', root)
  const peer = Peer.parse(JSON.parse(await runPython('peer.py', join(root, 'head/data/node'), `${ROUNDS}`)))
  const rows = [await measureTensors(), ...(await measureFineTuning(peer)), await measureMemory()]
  report({ rows: [...rows, ...(await measureSteps())], versions: peer.versions })
} finally {
  await rm(root, { recursive: true, force: true })
}

async function runPython(script: string, ...args: string[]): Promise<string> {
  const command = ['-B', join(import.meta.dirname, script), ...args]
  return (await promisify(execFile)(python, command, { timeout: TIMEOUT_MS })).stdout
}

async function measureTensors(): Promise<Row> {
  const model = await readFile(join(root, 'flatten.onnx'))
  const differences = await compareTensors(model, IMAGENET, join(root, 'varied'))
  return row({
    name: 'preprocessed tensors against torchvision, largest difference',
    value: Math.max(...differences) * 1e6,
    unit: 'millionths',
    goal: 1,
    direction: 'atMost',
    note: `${differences.length} images of four formats, six color modes and eight orientations`,
  })
}

async function measureFineTuning({ loop, cached }: z.infer<typeof Peer>): Promise<Row[]> {
  const campaign = { image: IMAGENET, rounds: ROUNDS, frozenParameters: ['backbone.*'] }
  const { podSeconds, podMegabytes, elapsedSeconds } = await runCampaign(join(root, 'head'), campaign)
  const compare = (peer: string, seconds: number, goal: number): Row =>
    row({
      name: `${ROUNDS} rounds on the head of ResNet-18 against ${peer}`,
      value: seconds / podSeconds,
      goal,
      note: `${podSeconds.toFixed(1)} s against ${seconds.toFixed(1)} s; the whole run takes ${elapsedSeconds.toFixed(0)} s`,
    })
  return [
    compare('a PyTorch loop with ImageFolder', loop, 5),
    compare('PyTorch with cached features', cached, 0.9),
    row({
      name: 'peak memory of that pod',
      value: podMegabytes,
      unit: 'MB',
      goal: DEFAULT_POD_MEGABYTES,
      direction: 'atMost',
    }),
  ]
}

async function measureMemory(): Promise<Row> {
  const measure = async (count: number): Promise<number> =>
    (await runCampaign(join(root, String(count)), { image: {}, rounds: 2 })).podMegabytes
  const few = await measure(5_000)
  const many = await measure(50_000)
  return row({
    name: 'peak memory of a pod with 50,000 images against 5,000',
    value: many / few,
    goal: 1.1,
    direction: 'atMost',
    note: `${many.toFixed(0)} MB against ${few.toFixed(0)} MB`,
  })
}

async function measureSteps(): Promise<Row[]> {
  const out = join(root, 'steps.json')
  const program = join(import.meta.dirname, '../training/main.ts')
  const args = [program, '--models=resnet-18,mobilenet-v3', '--seconds=100', `--out=${out}`]
  const env = { ...process.env, TRIBUTARY_BENCH_PYTHON: python }
  await promisify(execFile)(process.execPath, args, { env, timeout: TIMEOUT_MS })
  return Result.parse(JSON.parse(await readFile(out, 'utf8'))).rows
}
