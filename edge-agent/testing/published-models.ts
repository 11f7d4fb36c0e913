// Signed model versions for tests. Each is a real ONNX model that multiplies its input by a factor, so a prediction
// identifies the version that produced it.
import { type KeyObject, generateKeyPairSync } from 'node:crypto'

import { type ModelVersionManifest, signManifest } from '#federation/artifact/manifest.ts'
import { toBytes } from '#util/typed-arrays.ts'
import { ANOMALY_SCORE, withDescription } from '#training/data/data-description.ts'
import { floatTensor } from '#training/graph/graph.ts'
import { modelBytes, node, someNumbers, x } from '#training/testdata/models.ts'
import { computeDigest } from '#util/digest.ts'
import { encodeSafetensors } from '#util/safetensors/file.ts'
import type { DesiredModel } from '#federation/wire/generated/tributary.ts'

import type { InstallTarget } from '../model-server/install/install-version.ts'

export const KEYS = generateKeyPairSync('ed25519')

/** Environment variables that make a process trust KEYS. */
export const SIGNING = {
  TRIBUTARY_SIGNING_PUBLIC_KEY: KEYS.publicKey.export({ type: 'spki', format: 'pem' }),
}

/** y = factor · x, for x of shape [batch, 3]. */
export function scalingModel(factor: number): Uint8Array {
  return modelBytes({
    nodes: [node('Mul', ['x', 'f'], 'y')],
    initializers: { f: floatTensor([factor], [1]) },
    inputs: [x('batch', 3)],
  })
}

/** An anomaly detector for the columns a, b and c, whose score is the value of c. */
export function anomalyModel(threshold: number | undefined): Uint8Array {
  const model = modelBytes({
    nodes: [node('Identity', ['x'], 'y'), node('MatMul', ['x', 'w'], ANOMALY_SCORE)],
    initializers: { w: floatTensor([0, 0, 1], [3]) },
    outputs: ['y', ANOMALY_SCORE],
  })
  return withDescription(model, {
    columns: ['a', 'b', 'c'].map((name) => ({ name })),
    anomaly: { threshold },
  })
}

/** A model that multiplies two `size` × `size` matrices for each request. Its input x has the shape [1, 1]. */
export function slowModel(size: number): Uint8Array {
  return modelBytes({
    nodes: [node('Expand', ['x', 's'], 'a'), node('MatMul', ['a', 'a'], 'b'), node('ReduceMean', ['b'], 'y')],
    initializers: { s: { type: 'int64', shape: [2], data: BigInt64Array.of(BigInt(size), BigInt(size)) } },
    inputs: [x(1, 1)],
  })
}

/** A scaling model padded with weights that differ slightly between versions, for delta tests. */
export function largeModel(factor: number): Uint8Array {
  const shape = [3, 1000]
  const changes = someNumbers(3000, factor + 1)
  const weights = someNumbers(3000).map((value, index) => value + (changes[index] ?? 0) / 1000)
  for (const row of [0, 1, 2]) weights[row * 1000] = row === 0 ? factor : 0
  return modelBytes({
    nodes: [node('MatMul', ['x', 'w'], 'y')],
    initializers: { w: floatTensor(weights, shape) },
    inputs: [x('batch', 3)],
  })
}

export interface Published {
  readonly wanted: Omit<InstallTarget, 'rules'> & Pick<DesiredModel, 'deltas'>
  readonly manifest: ModelVersionManifest
  readonly envelope: Uint8Array
  readonly model: Uint8Array
}

export interface PublishOptions {
  readonly namespace?: string
  readonly name?: string
  readonly version?: number
  readonly model?: Uint8Array
  readonly key?: KeyObject
  /** Fields to override in the signed manifest, so that the manifest does not match the published version. */
  readonly signed?: Partial<ModelVersionManifest>
}

/** Builds and signs a model version. By default, the model's factor is its version number. */
export function publish(options: PublishOptions = {}): Published {
  const { namespace = 'city', name = 'traffic', version = 1, key = KEYS.privateKey } = options
  const model = options.model ?? scalingModel(version)
  const manifest: ModelVersionManifest = {
    namespace,
    name,
    version,
    model: { digest: computeDigest(model), size: model.byteLength },
    created: '2026-01-01T00:00:00.000Z',
    metrics: {},
    participants: 3,
    samples: 100,
    ...options.signed,
  }
  const envelope = signManifest(manifest, key)
  const wanted = {
    namespace,
    name,
    version,
    manifest: { digest: computeDigest(envelope), size: envelope.byteLength },
    deltas: [],
  }
  return { wanted, manifest, envelope, model }
}

/** Signs a safetensors version, whose weights differ slightly from those of other versions. */
export function publishWeights(version: number, options: PublishOptions = {}): Published {
  const data = toBytes(Float32Array.from(someNumbers(3000), (value) => value + version / 1000))
  const model = encodeSafetensors([{ name: 'w', dtype: 'F32', shape: [3, 1000], data }])
  return publish({ version, model, ...options, signed: { format: 'safetensors', ...options.signed } })
}

/** Returns a copy with one bit changed. */
export function flip(bytes: Uint8Array, at: number): Uint8Array {
  const copy = Uint8Array.from(bytes)
  copy[at]! ^= 1
  return copy
}

/** Edits an envelope's payload without signing it again. */
export const replaceInPayload = (envelope: Uint8Array, from: string, to: string): Uint8Array => {
  const { payload, ...rest } = JSON.parse(Buffer.from(envelope).toString()) as { payload: string }
  const changedPayload = Buffer.from(payload, 'base64').toString().replace(from, to)
  return Buffer.from(JSON.stringify({ ...rest, payload: Buffer.from(changedPayload).toString('base64') }))
}
