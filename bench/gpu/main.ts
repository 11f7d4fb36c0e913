// Compares wall-clock GPU training time with PyTorch eager on CUDA. A short epoch shows the cost of copying parameters
// to and from the GPU; a long epoch shows the cost per step. Measures nothing without a GPU.
// node bench/gpu/main.ts [--out FILE]
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { tryRun } from '#build/common/run.ts'
import { findGpuProblem } from '#training/runtime/gpu/provider.ts'

import { getBenchmarkPython, readRequirements } from '#e2e/clients/python-venv.ts'
import { report, type Row, row } from '#build/report/rows.ts'
import { TrainerProcess } from '../training/trainer-process.ts'
import { compareSpeed } from '../training/compare.ts'

const TIMEOUT_SECONDS = 300
/** With more than one thread, the comparison uses wall-clock time. */
const THREADS = 2
const CASES = ['cnn', 'resnet', 'transformer', 'adapters'].flatMap((model) => [
  { name: `${model}, one step, against PyTorch on CUDA`, model, steps: 200 },
  { name: `${model}, a local epoch of 10 steps, against PyTorch on CUDA`, model, steps: 10 },
])

async function getSkipReason(): Promise<string | undefined> {
  if ((await tryRun('nvidia-smi', ['--list-gpus'])) === undefined) return 'this machine has no GPU with CUDA'
  // VK_ICD_FILENAMES might select a software Vulkan driver.
  if (process.env['VK_ICD_FILENAMES'] !== undefined) return 'VK_ICD_FILENAMES is set'
  return await findGpuProblem()
}

async function compareAll(): Promise<Row[]> {
  const python = await getBenchmarkPython(
    await readRequirements(new URL('../adapters/requirements.txt', import.meta.url)),
  )
  const side = (program: string, file: string): TrainerProcess =>
    new TrainerProcess(program, [join(import.meta.dirname, '../training', file), String(THREADS), 'gpu'])
  const pair = { ours: side(process.execPath, 'worker.ts'), peer: side(python, 'peer.py') }
  const dir = await mkdtemp(join(tmpdir(), 'tributary-bench-gpu-'))
  const rows: Row[] = []
  try {
    for (const { name, model, steps } of CASES) {
      const file = join(dir, `${model}.onnx`)
      await pair.peer.request({ do: 'export', model, file }, TIMEOUT_SECONDS)
      const rules = {
        file,
        steps,
        ways: ['eager', 'eager fused'],
        peer: 'PyTorch',
        rounds: 5,
        seconds: 30,
        limitSeconds: TIMEOUT_SECONDS,
        goal: 1,
      }
      rows.push({
        ...(await compareSpeed(pair, { model, optimizer: 'Adam', batch: 50, threads: THREADS }, rules)),
        name,
      })
    }
    return rows
  } finally {
    pair.ours.close()
    pair.peer.close()
    await rm(dir, { recursive: true })
  }
}

const note = await getSkipReason()
report({
  rows:
    note === undefined
      ? await compareAll()
      : CASES.map(({ name }) => row({ name, value: null, goal: 1, note })),
})
