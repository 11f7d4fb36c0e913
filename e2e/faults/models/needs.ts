/*
 * Measures the hub compiler's peak memory for text models of several sizes, for the figures in docs/guides/operations.md.
 * Usage: node e2e/faults/models/needs.ts [MEGABYTES …]
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { CompilerOutput } from '#federation/coordinator/compiler.ts'
import { startModelCompiler } from '#hub/compiler/compiler.ts'
import { textModel } from './files.ts'
import { measureChildMemory } from './child-memory.ts'

const requestedSizes = process.argv.slice(2).map(Number)
const sizes = requestedSizes.length > 0 ? requestedSizes : [10, 50, 100, 250]
const configuration = JSON.stringify({
  loss: { type: 'SoftmaxCrossEntropy' },
  optimizer: { type: 'SGD' },
  batchSize: 8,
})
const folder = mkdtempSync(join(tmpdir(), 'tributary-needs-'))
const compiler = startModelCompiler({ folder })

async function measurePeak<T>(work: Promise<T>): Promise<{ result: T; mebibytes: number }> {
  let peak = 0
  const watch = setInterval(() => (peak = Math.max(peak, measureChildMemory())), 10)
  const result = await work.finally(() => clearInterval(watch))
  return { result, mebibytes: Math.ceil(peak / 1024 / 1024) }
}

const getPath = (output: CompilerOutput): string => ('path' in output ? output.path : '')

try {
  process.stdout.write('| model | admission | compiling | publishing |\n|---|---|---|---|\n')
  for (const size of sizes) {
    const model = join(folder, `${size}.onnx`)
    writeFileSync(model, textModel(size))
    const admission = await measurePeak(compiler.admit(model))
    const compiling = await measurePeak(compiler.compile(model, { configuration }))
    const { manifest, parameters } = compiling.result
    const parts = { model, manifest: getPath(manifest), parameters: getPath(parameters) }
    const publishing = await measurePeak(compiler.publish(parts))
    const peaks = [admission, compiling, publishing].map(({ mebibytes }) => `${mebibytes} MiB`)
    process.stdout.write(`| ${size} MB | ${peaks.join(' | ')} |\n`)
  }
} finally {
  await compiler.close()
  rmSync(folder, { recursive: true })
}
