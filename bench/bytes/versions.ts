// Measures and verifies version-to-version deltas for three model families. docs/kinds/edgemodel.md cites the results.
// node bench/bytes/versions.ts
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { applyModelDelta, encodeModelDelta } from '#federation/artifact/model-delta.ts'
import { toBytes } from '#util/typed-arrays.ts'
import { publishModel } from '#training/index.ts'

import { convolutionalNetwork, recurrentNetwork, twoLayerNetwork } from '../models.ts'
import { type Federation, load, train } from './federation.ts'

interface Family {
  readonly name: string
  readonly model: Uint8Array
  readonly learningRate: number
}

const FAMILIES: readonly Family[] = [
  { name: 'dense (2NN)', model: twoLayerNetwork(1), learningRate: 0.1 },
  { name: 'recurrent (LSTM)', model: recurrentNetwork(1), learningRate: 0.5 },
  { name: 'convolutional (CNN)', model: convolutionalNetwork(1), learningRate: 0.05 },
]
/** Rounds of training between two versions. */
const ROUNDS = 5

const dir = mkdtempSync(join(tmpdir(), 'tributary-versions-'))
try {
  for (const family of FAMILIES) {
    const path = join(dir, 'model.onnx')
    writeFileSync(path, family.model)
    const federation = await load(path)
    await compare(federation, family)
    await federation.trainer.close()
  }
} finally {
  rmSync(dir, { recursive: true, force: true })
}

/** Trains the next version once per transfer.download setting, always from the same base version. */
async function compare(federation: Federation, { name, model, learningRate }: Family): Promise<void> {
  const { manifest } = federation
  const settings = { rounds: ROUNDS, learningRate, seed: 1 }
  const before = await train(federation, settings)
  const base = await publishModel(model, manifest, toBytes(before.next))
  print(`${name}: ${base.length} bytes, accuracy ${percent(before.accuracy.at(-1))}`)
  for (const download of [undefined, 'Int8', 'Int4'] as const) {
    const after = { rounds: ROUNDS, parameters: before.next }
    const trained = await train(federation, { ...settings, after, ...(download && { download }) })
    const next = await publishModel(model, manifest, toBytes(trained.next))
    const rounding = trained.delta && { parameters: manifest.parameters, deltas: [trained.delta] }
    const delta = await encodeModelDelta(base, next, rounding)
    if (!delta) throw new Error(`${name}: the delta is too large to be worth sending`)
    const rebuilt = await applyModelDelta(base, delta, next.length)
    if (!Buffer.from(rebuilt).equals(next))
      throw new Error(`${name}: the rebuilt file differs from the hub's`)
    const share = percent(delta.length / next.length)
    const accuracy = percent(trained.accuracy.at(-1))
    print(`  ${download ?? 'exact'}: difference ${delta.length} bytes (${share}), accuracy ${accuracy}`)
  }
}

function print(line: string): void {
  process.stdout.write(`${line}\n`)
}

function percent(share = NaN): string {
  return `${(100 * share).toFixed(1)} %`
}
