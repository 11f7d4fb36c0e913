// Signed model versions for tests: real ONNX files that multiply their input by a factor, so that an answer shows which
// version gave it.
import { type KeyObject, generateKeyPairSync } from 'node:crypto'

import { type ModelVersionManifest, signManifest } from '#federation/artefact/manifest.ts'
import { floatTensor } from '#training/model/graph.ts'
import { modelBytes, node, someNumbers, x } from '#training/testdata/models.ts'
import { digestOf } from '#federation/wire/digest.ts'
import type { DesiredModel } from '#federation/wire/generated/tributary.ts'

import type { WantedModel } from '../agent/installation.ts'

export const KEYS = generateKeyPairSync('ed25519')

/** The environment of a process that trusts them. */
export const SIGNING = {
  TRIBUTARY_SIGNING_PUBLIC_KEY: KEYS.publicKey.export({ type: 'spki', format: 'pem' }).toString(),
}

/** y = factor · x, for x of shape [batch, 3]. */
export function scalingModel(factor: number): Uint8Array {
  return modelBytes({
    nodes: [node('Mul', ['x', 'f'], 'y')],
    initializers: { f: floatTensor([factor], [1]) },
    inputs: [x('batch', 3)],
  })
}

/** Multiplies two square matrices of this size for each request. x has the shape [1, 1]. */
export function slowModel(size: number): Uint8Array {
  return modelBytes({
    nodes: [node('Expand', ['x', 's'], 'a'), node('MatMul', ['a', 'a'], 'b'), node('ReduceMean', ['b'], 'y')],
    initializers: { s: { type: 'int64', shape: [2], data: BigInt64Array.of(BigInt(size), BigInt(size)) } },
    inputs: [x(1, 1)],
  })
}

/** Its first output is factor · the first input. Nearly all of it are weights that differ little from version to version. */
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
  readonly wanted: Omit<WantedModel, 'rules'> & Pick<DesiredModel, 'deltas'>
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
  /** What is signed, where it differs from what is published. */
  readonly signed?: Partial<ModelVersionManifest>
}

/** The factor of a version is its number. */
export function publish(options: PublishOptions = {}): Published {
  const { namespace = 'city', name = 'traffic', version = 1, key = KEYS.privateKey } = options
  const model = options.model ?? scalingModel(version)
  const manifest: ModelVersionManifest = {
    namespace,
    name,
    version,
    model: { digest: digestOf(model), size: model.byteLength },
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
    manifest: { digest: digestOf(envelope), size: envelope.byteLength },
    deltas: [],
  }
  return { wanted, manifest, envelope, model }
}
