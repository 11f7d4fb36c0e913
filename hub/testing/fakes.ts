// Fakes for the hub's dependencies. Tokens are unsigned claims, and model files contain only parameters.
import { readFile } from 'node:fs/promises'
import type { ReviewedIdentity, TokenReviewer } from '#federation/coordinator/server/identity.ts'
import { ModelRejectedError, type ModelCompiler } from '#federation/coordinator/compiler.ts'
import { pino } from 'pino'
import { Fleet, type FleetContext } from '../fleet/fleet.ts'
import { SourceUnreachableError, type ModelSource } from '../models/source.ts'

export const OPERATOR = 'system:serviceaccount:tributary-system:tributary-operator'
export const AGENT = 'system:serviceaccount:tributary-system:tributary-agent'

export const operatorToken = createToken({
  namespace: 'tributary-system',
  serviceAccount: 'tributary-operator',
})

export function podToken(node: string, pod = `pod-${node}`, namespace = 'city'): string {
  return createToken({ namespace, serviceAccount: 'default', podName: pod, nodeName: node })
}

export function edgeControllerToken(zone: string, epoch = 1, namespace = 'city'): string {
  return podToken(`node-of-${zone}`, `pod-of-${zone}-${epoch}`, namespace)
}

export function agentToken(node: string): string {
  const pod = { podName: `agent-${node}`, nodeName: node }
  return createToken({ namespace: 'tributary-system', serviceAccount: 'tributary-agent', ...pod })
}

function createToken(claims: {
  namespace: string
  serviceAccount: string
  podName?: string
  nodeName?: string
}): string {
  return Buffer.from(JSON.stringify(claims)).toString('base64url')
}

/** Accepts every token that parses. */
export const reviewTestToken: TokenReviewer = async (token) => {
  let claims: Partial<Record<'namespace' | 'serviceAccount' | 'podName' | 'nodeName', string>>
  try {
    claims = JSON.parse(Buffer.from(token, 'base64url').toString()) as typeof claims
  } catch {
    return Promise.resolve(undefined)
  }
  const { namespace = '', serviceAccount = '', podName, nodeName } = claims
  const username = `system:serviceaccount:${namespace}:${serviceAccount}`
  const podUid = podName && `uid-of-${podName}`
  return Promise.resolve<ReviewedIdentity>({ username, namespace, serviceAccount, podName, podUid, nodeName })
}

/** An empty key set, because the fake tokens are unsigned. */
export const TEST_KEYS = { issuer: 'https://test.invalid', keySet: '{"keys":[]}' }

const PREFIX = Buffer.from('TINY')

/** A model file whose parameters are the given numbers. */
export function tinyModel(parameters: Float32Array): Buffer {
  return Buffer.concat([PREFIX, Buffer.from(parameters.buffer, parameters.byteOffset, parameters.byteLength)])
}

export const tinyCompiler: ModelCompiler = {
  memoryBytes: 1024,
  admit: async (model) => ({ parameterCount: extractParameters(await readFile(model)).byteLength / 4 }),
  inspect: async () => Promise.resolve([]),
  compare: async ({ current, next }) => {
    const before = await readFile(current)
    const after = await readFile(next)
    return before.length === after.length ? {} : { differences: 'the input has another size' }
  },
  compile: async (model, { configuration, trainer }) => {
    if (trainer) {
      const parameters = extractParameters(await readFile(model))
      const blobs = { manifest: Buffer.from(JSON.stringify(trainer)), base: Buffer.from('constants') }
      return { ...blobs, parameters, ...oneTensor(parameters.byteLength / 4) }
    }
    const { loss } = JSON.parse(configuration) as { loss: { type: string } }
    if (loss.type === 'Huber') throw new ModelRejectedError('TrainingNotPossible', 'this loss is impossible')
    const part = (name: string): Buffer => Buffer.from(`${name} of ${loss.type}`)
    const graphs = { manifest: part('manifest'), trainingStep: part('step'), evaluation: part('evaluation') }
    const parameters = extractParameters(await readFile(model))
    return { ...graphs, parameters, ...oneTensor(parameters.byteLength / 4) }
  },
  publish: async ({ parameters }) => Buffer.concat([PREFIX, await readFile(parameters)]),
  delta: async () => Promise.reject(new Error('no deltas here')),
  quantize: async () => Promise.reject(new Error('no rounding here')),
  modelDelta: async () => Promise.resolve(undefined),
  extractTflite: async () => Promise.resolve({}),
  close: async () => Promise.resolve(),
}

const oneTensor = (trainableCount: number) => ({
  trainableCount,
  tensors: [{ shape: [trainableCount], trainable: true }],
})

function extractParameters(model: Uint8Array): Buffer {
  const bytes = Buffer.from(model)
  if (bytes.subarray(0, PREFIX.length).equals(PREFIX)) return bytes.subarray(PREFIX.length)
  throw new ModelRejectedError('OperatorNotSupported', 'operator Scan has no gradient')
}

export function memorySource(files: Map<string, Uint8Array>): ModelSource {
  return {
    load: async function* ({ storageUri }) {
      const bytes = files.get(storageUri)
      if (!bytes) throw new SourceUnreachableError('ConfigMapMissing', `there is no ${storageUri}`)
      yield await Promise.resolve(bytes)
    },
  }
}

/** Creates a Fleet with no mirrors and no-op callbacks. */
export function createFleet(changes: Partial<FleetContext> = {}): Fleet {
  return new Fleet({
    clock: { now: () => 0 },
    logger: pino({ level: 'silent' }),
    findMirror: () => undefined,
    onAgentChange: () => undefined,
    onStaleManifest: () => undefined,
    ...changes,
  })
}
