// Runs the examples with the npm package's CLI on x64 and on emulated processors, and compares the trained models.
import { globSync } from 'node:fs'
import { readFile, rm, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { parseDocument } from 'yaml'
import { run } from '#build/common/run.ts'
import { row, type Row } from '#build/report/rows.ts'
import { locateWeights, weightBytes } from '#federation/artifact/model-weights.ts'

/** A time series and images. */
const EXAMPLES = ['traffic', 'lights']
const NODES = 4
const TIMEOUT_MS = 30 * 60_000
/** One short round amplifies rounding errors only a little. A wrong kernel would be off by far more. */
const MAX_DIFFERENCE = 1e-3

/** @param nodes ARM64 Node.js launchers, by processor */
export async function compareExamples(
  cli: string,
  dir: string,
  nodes: Record<string, string>,
): Promise<Row[]> {
  const rows: Row[] = []
  for (const example of EXAMPLES) {
    const folder = path.join(dir, example)
    await run(process.execPath, [cli, 'new', example, folder])
    await shorten(path.join(folder, 'manifests/federated-round.yaml'))
    const x64 = await train(process.execPath, cli, folder)
    for (const [processor, node] of Object.entries(nodes)) {
      const arm64 = await train(node, cli, folder)
      const differences = x64.map((weight, index) => Math.abs(weight - (arm64[index] ?? NaN)))
      rows.push(
        row({
          name: `${example} on ${processor}: largest difference from the weights trained on x64`,
          value: differences.reduce((a, b) => Math.max(a, b)),
          goal: MAX_DIFFERENCE,
          direction: 'atMost',
          unit: 'absolute',
          note: `${differences.filter((difference) => difference > 0).length} of ${x64.length} weights differ`,
        }),
      )
    }
  }
  return rows
}

async function shorten(file: string): Promise<void> {
  const manifest = parseDocument(await readFile(file, 'utf8'))
  manifest.setIn(['spec', 'rounds'], 1)
  manifest.setIn(['spec', 'training', 'epochs'], 1)
  manifest.setIn(['spec', 'completion'], { minUpdates: NODES, deadlineSeconds: TIMEOUT_MS / 1000 })
  await writeFile(file, manifest.toString())
}

/** Hub, operator, training pods and agents all run on `node`. Returns the published weights. */
async function train(node: string, cli: string, folder: string): Promise<number[]> {
  const out = `${folder}-out`
  await rm(out, { recursive: true, force: true })
  await run(node, [cli, 'run', folder, `--out=${out}`, '--skip-alone'], { timeoutMs: TIMEOUT_MS })
  const [file = ''] = globSync(path.join(out, '*.onnx'))
  const model = await readFile(file)
  return locateWeights(model).flatMap((weight) =>
    Array.from({ length: weightBytes(weight) / 4 }, (_, index) =>
      model.readFloatLE(weight.offset + 4 * index),
    ),
  )
}
