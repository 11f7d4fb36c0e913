// Compares the CPU time of a DP-SGD step with Opacus, in the faster of its hooks and its ghost clipping.
// node bench/dp-sgd/main.ts [--models softmax,2nn] [--rounds 5] [--python PATH] [--out FILE]
import { mkdtempDisposable, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'

import { report, type Row } from '#build/report/rows.ts'
import { getBenchmarkPython, readPins, readRequirements } from '#e2e/clients/python-venv.ts'

import { convolutionalNetwork, denseModel, twoLayerNetwork } from '../models.ts'
import { compareSpeed } from '../training/compare.ts'
import { TrainerProcess } from '../training/trainer-process.ts'

const REQUIREMENTS = new URL('requirements.txt', import.meta.url)
/** As in peer.py. The steps make all models take similar time. The goal is Opacus's time divided by ours. */
const MODELS = {
  softmax: { build: () => denseModel([196, 10], 1), steps: 200, goal: 1 },
  head: { build: () => denseModel([1024, 10], 1), steps: 100, goal: 1 },
  mlp: { build: () => denseModel([32, 64, 64, 10], 1), steps: 100, goal: 1 },
  '2nn': { build: () => twoLayerNetwork(1), steps: 15, goal: 1 / 1.2 },
  cnn: { build: () => convolutionalNetwork(1), steps: 4, goal: 1 / 1.8 },
}

const { values: options } = parseArgs({
  options: {
    models: { type: 'string', default: Object.keys(MODELS).join() },
    rounds: { type: 'string', default: '5' },
    python: { type: 'string' },
    out: { type: 'string' },
  },
})
const python = options.python ?? (await getBenchmarkPython(await readRequirements(REQUIREMENTS)))
const pair = {
  ours: new TrainerProcess(process.execPath, [new URL('worker.ts', import.meta.url).pathname]),
  peer: new TrainerProcess(python, [new URL('peer.py', import.meta.url).pathname]),
}
await using dir = await mkdtempDisposable(join(tmpdir(), 'tributary-bench-dp-sgd-'))
try {
  const rows: Row[] = []
  for (const [model, { build, steps, goal }] of Object.entries(MODELS)) {
    if (!options.models.split(',').includes(model)) continue
    const file = join(dir.path, `${model}.onnx`)
    await writeFile(file, build())
    const rules = {
      file,
      steps,
      ways: ['hooks', 'ghost'],
      peer: 'Opacus',
      rounds: Number(options.rounds),
      goal,
    }
    const each = { model, optimizer: 'SGD', batch: 32, threads: 1 } as const
    rows.push(await compareSpeed(pair, each, { ...rules, seconds: 20, limitSeconds: 120 }))
  }
  report({
    rows,
    versions: { torch: await pair.peer.getTorchVersion(), ...(await readPins(REQUIREMENTS, ['opacus'])) },
  })
} finally {
  pair.ours.close()
  pair.peer.close()
}
