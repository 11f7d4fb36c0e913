// Digests of the arithmetic that hub, edge controllers and nodes must agree on, whatever their processor.
import { createHash } from 'node:crypto'
import { STRATEGIES, StrategyConfiguration } from '#federation/aggregation/configuration.ts'
import { createStrategy } from '#federation/aggregation/create-strategy.ts'
import { sumUpdates } from '#federation/aggregation/partial-sum.ts'
import { inMemory } from '#federation/aggregation/reader.ts'
import { createCollector, mergeInMemory } from '#federation/aggregation/testing/merging.ts'
import { encodeUpdate, getQuantization, openUpdate } from '#federation/codecs/codec.ts'
import { CODECS, UploadCodec } from '#federation/codecs/configuration.ts'
import { applyDelta } from '#federation/codecs/deltas/apply-delta.ts'
import { encodeParameterDelta } from '#federation/codecs/deltas/lossless-delta.ts'
import { encodeQuantizedDelta } from '#federation/codecs/deltas/quantized-delta.ts'
import { updateLayout } from '#federation/codecs/layout.ts'
import { decodeAll } from '#federation/codecs/reader.ts'
import { bytesSource } from '#federation/codecs/source.ts'
import { randomUpdate } from '#federation/codecs/testing/updates.ts'
import { loadKernels } from '#kernels/native-kernels.ts'
import { referenceKernels } from '#kernels/reference-kernels.ts'

export type Digests = Record<string, string>

const LAYOUT = updateLayout([
  { shape: [40, 100], trainable: true },
  { shape: [41], trainable: true },
  { shape: [8], trainable: false },
])
const SEED = 7
/** Enough for Bulyan with one Byzantine node. */
const NODES = 7
/** Values for the strategies' parameters that have no default. */
const SETTINGS = { mu: 0.1, q: 0.7, alpha: 0.1, bufferSize: NODES, trimmed: 2, byzantine: 1, selected: 3 }

/** Throws if the native kernels do not load, because the fallback would hide their results. */
export async function computeDigests(): Promise<Digests> {
  const { native, description } = loadKernels()
  if (!native) throw new Error(description)
  return {
    ...(await hashCodecs()),
    ...(await hashDeltas()),
    ...(await hashMerges()),
    ...(await hashZoneSum()),
  }
}

async function hashCodecs(): Promise<Digests> {
  const digests: Digests = {}
  for (const type of Object.keys(CODECS)) {
    const codec = UploadCodec.parse({ type })
    const encoded = encodeUpdate(randomUpdate(SEED, LAYOUT), LAYOUT, codec, SEED)
    const decode = async (kernels = referenceKernels) =>
      await decodeAll(await openUpdate(bytesSource(encoded), LAYOUT, codec, kernels))
    digests[`update: ${type} encoded`] = hash(encoded)
    digests[`update: ${type} decoded`] = hash(await decode(), await decode(loadKernels().kernels))
  }
  return digests
}

async function hashDeltas(): Promise<Digests> {
  const base = randomUpdate(1, LAYOUT)
  const next = randomUpdate(2, LAYOUT).map((change, index) => (base[index] ?? 0) + change / 100)
  const deltas: Record<string, Uint8Array> = { Delta: encodeParameterDelta(base, next, LAYOUT) }
  for (const type of ['Int8', 'Int4'] as const) {
    const request = { base, next, layout: LAYOUT, quantization: getQuantization(type, 16), seed: SEED }
    deltas[type] = (await encodeQuantizedDelta(request)).delta
  }
  const digests: Digests = {}
  for (const [type, delta] of Object.entries(deltas)) {
    digests[`delta: ${type} encoded`] = hash(delta)
    digests[`delta: ${type} applied`] = hash(await applyDelta(base, bytesSource(delta), LAYOUT))
  }
  return digests
}

async function hashMerges(): Promise<Digests> {
  const digests: Digests = {}
  const base = randomUpdate(SEED, LAYOUT)
  for (const [type, row] of Object.entries(STRATEGIES)) {
    const settings = Object.fromEntries(Object.entries(SETTINGS).filter(([name]) => name in row.parameters))
    const strategy = createStrategy(StrategyConfiguration.parse({ type, ...settings }))
    const updates = createUpdates(1 + strategy.sections.length)
    const { parameters, state } = await mergeInMemory({
      strategy,
      updates,
      base,
      kernels: loadKernels().kernels,
    })
    digests[`merge: ${type}`] = hash(parameters, ...state)
  }
  return digests
}

async function hashZoneSum(): Promise<Digests> {
  const { write, values } = createCollector()
  const updates = createUpdates(1).map((update) => ({ ...update, open: inMemory(update.values) }))
  await sumUpdates({ updates, length: LAYOUT.length, write, kernels: loadKernels().kernels })
  return { 'merge: zone sum': hash(values()) }
}

function createUpdates(vectors: number) {
  return Array.from({ length: NODES }, (_, node) => {
    const values = new Float32Array(vectors * LAYOUT.length)
    for (let k = 0; k < vectors; k++) values.set(randomUpdate(node + NODES * k, LAYOUT), k * LAYOUT.length)
    return {
      participant: `node-${node}`,
      values,
      samples: 97 + 13 * node,
      steps: 3 + node,
      initialLoss: 0.3 + node,
    }
  })
}

function hash(...arrays: (Uint8Array | Float32Array)[]): string {
  const digest = createHash('sha256')
  for (const array of arrays) digest.update(array)
  return digest.digest('hex')
}
