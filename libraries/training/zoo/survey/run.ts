/*
 * Usage: node run.ts DIR [MODEL...]
 * Trains the models that the Python scripts here wrote to DIR. For each, prints whether it matches its framework, is
 * rejected (with the message), or is wrong. Exits with 1 if any model is wrong.
 */
import { readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'

import * as z from 'zod'

import { compileTraining } from '../../compiler/compile.ts'
import { TrainingConfiguration } from '../../configuration.ts'
import { ModelError } from '../../errors.ts'
import { assertTrainable } from '../../compiler/trainability.ts'
import { type Model, readModel } from '../../onnx/read.ts'
import { LocalTrainer } from '../../runtime/local-trainer.ts'

const numbers = z.array(z.number())
const Golden = z.object({
  model: z.string(),
  exporter: z.string(),
  file: z.string(),
  configuration: TrainingConfiguration,
  learningRate: z.number(),
  /** Number of trainable elements in the framework. */
  learning: z.number(),
  x: numbers,
  y: numbers,
  losses: numbers,
  /** Difference between the framework's own float32 and float64 losses. `losses` is float64. */
  own: z.number(),
})
type Golden = z.infer<typeof Golden>

/** Tolerance for float32 rounding over 10 steps. */
const ROUNDING = 3e-6

/** A framework run whose own float32 error exceeds this limit is too unstable to serve as a reference. */
const UNSTEADY = 1e-3

interface Verdict {
  /** hinted: the result differs, and `tributary model inspect` explains why and how to fix it. */
  verdict: 'equal' | 'unsteady' | 'hinted' | 'refused' | 'WRONG'
  text: string
}

const [dir = '.', ...selected] = process.argv.slice(2)
const counts = new Map<string, number>()
for (const golden of readGoldens(dir)) {
  if (selected.length > 0 && !selected.includes(golden.model)) continue
  const { verdict, text } = await checkModel(golden)
  counts.set(verdict, (counts.get(verdict) ?? 0) + 1)
  console.log(`${golden.model} | ${golden.exporter} | ${verdict} | ${text}`)
}
console.log([...counts].map(([verdict, count]) => `${count} ${verdict}`).join(', '))
if (counts.has('WRONG')) process.exitCode = 1

function* readGoldens(from: string): Generator<Golden> {
  for (const name of readdirSync(from).filter((each) => each.endsWith('.jsonl'))) {
    const lines = readFileSync(path.join(from, name), 'utf8').trim().split('\n')
    for (const line of lines) yield Golden.parse(JSON.parse(line))
  }
}

async function checkModel(golden: Golden): Promise<Verdict> {
  let isExamined = false
  try {
    const model = readModel(readFileSync(path.join(dir, golden.file)))
    await assertTrainable(model)
    isExamined = true
    return await compareWithFramework(model, golden)
  } catch (error) {
    if (!(error instanceof ModelError)) return { verdict: 'WRONG', text: String(error) }
    // `inspect` does not know the loss. If the model passed inspection, name the loss in the error.
    const when = isExamined ? `with loss ${golden.configuration.loss.type}: ` : ''
    return { verdict: 'refused', text: `${when}${error.message}` }
  }
}

async function compareWithFramework(model: Model, golden: Golden): Promise<Verdict> {
  const compiled = await compileTraining(model, golden.configuration)
  const { manifest, report } = compiled
  const losses: number[] = []
  const trainer = await LocalTrainer.load(compiled)
  await trainer.trainEpochs({
    parameters: new Float32Array(compiled.initialParameters.buffer),
    samples: {
      x: Float32Array.from(golden.x),
      y: manifest.label.type === 'int32' ? Int32Array.from(golden.y) : Float32Array.from(golden.y),
      count: golden.configuration.batchSize,
    },
    epochs: golden.losses.length,
    learningRate: golden.learningRate,
    seed: 1,
    onProgress: ({ loss }) => losses.push(loss),
  })
  await trainer.close()
  const difference = Math.max(...golden.losses.map((loss, step) => Math.abs(loss - (losses[step] ?? NaN))))
  const text =
    `${golden.learning} / ${manifest.trainableCount} trainable, loss ${golden.losses.at(-1)?.toPrecision(4)} differs ` +
    `by ${difference.toExponential(1)} (framework's float32 error: ${golden.own.toExponential(1)})`
  const isEqual = golden.learning === manifest.trainableCount && difference <= ROUNDING + 10 * golden.own
  if (isEqual) return { verdict: golden.own > UNSTEADY ? 'unsteady' : 'equal', text }
  return { verdict: report.hints.length > 0 ? 'hinted' : 'WRONG', text: [text, ...report.hints].join('; ') }
}
