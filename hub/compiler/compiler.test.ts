// Runs real models through real compiler worker processes.
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, describe, expect, it } from 'vitest'
import { applyModelDelta } from '#federation/artifact/model-delta.ts'
import { updateLayout } from '#federation/codecs/layout.ts'
import { applyDelta } from '#federation/codecs/deltas/apply-delta.ts'
import { applyParameterDelta } from '#federation/codecs/deltas/lossless-delta.ts'
import { bytesSource } from '#federation/codecs/source.ts'
import type { CompilerOutput } from '#federation/coordinator/compiler.ts'
import { registerReclaimer } from '#util/files/reclaim-space.ts'
import { SmallDisk } from '#federation/coordinator/testing/small-disk.ts'
import { getCase } from '#training/compiler/labels/testing/cases.ts'
import { descriptionIn } from '#training/data/data-description.ts'
import { readManifest, type TrainingManifest } from '#training/index.ts'
import { QuarantinedError } from '#util/process/crash-journal.ts'
import { int } from '#training/graph/graph.ts'
import { MLP, modelBytes, node, weight, x } from '#training/testdata/models.ts'
import { startTestCompiler } from '../testing/compiler.ts'

const MIB = 1024 * 1024
const dir = await mkdtemp(join(tmpdir(), 'compiler-'))
const compiler = startTestCompiler({ folder: dir })
afterAll(async () => {
  await compiler.close()
  await rm(dir, { recursive: true })
})

let files = 0
async function writeTemp(bytes: Uint8Array | Float32Array): Promise<string> {
  const path = join(dir, String(files++))
  await writeFile(path, new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength))
  return path
}

function getPath(made: CompilerOutput): string {
  if ('path' in made) return made.path
  throw new Error('expected the compiler to return a file')
}

async function readFloats(made: CompilerOutput): Promise<Float32Array> {
  return new Float32Array(new Uint8Array(await readFile(getPath(made))).buffer)
}

async function loadManifest(made: CompilerOutput): Promise<TrainingManifest> {
  return readManifest(JSON.parse(await readFile(getPath(made), 'utf8')))
}

const settings = { loss: { type: 'SoftmaxCrossEntropy' }, optimizer: { type: 'SGD' }, batchSize: 4 }
const configuration = JSON.stringify(settings)

/** A model that shares no weights with the other test models. */
const scalar = modelBytes({
  nodes: [node('Mul', ['x', 'factor'], 'y')],
  initializers: { factor: weight(1) },
  inputs: [x('batch', 3)],
})

const mlp = fileURLToPath(new URL('../../libraries/training/testdata/mlp.onnx', import.meta.url))

describe('model compiler', () => {
  it('admits, compiles and publishes a real model', async () => {
    const { parameterCount, ...others } = await compiler.admit(mlp)
    expect(others).toEqual({})
    expect(parameterCount).toBeGreaterThan(0)
    const compiled = await compiler.compile(mlp, { configuration })
    const manifest = await loadManifest(compiled.manifest)
    expect(compiled.parameters.byteLength).toBe(4 * manifest.parameterCount)
    const parts = { manifest: getPath(compiled.manifest), parameters: getPath(compiled.parameters) }
    const published = await compiler.publish({ model: mlp, ...parts })
    expect(await compiler.admit(getPath(published))).toEqual({ parameterCount })
  })

  it('embeds column scales in the model and reports a wrong column count', async () => {
    const data = (count: number): string =>
      JSON.stringify({ columns: Array.from({ length: count }, () => ({ name: 'x', center: 1, width: 2 })) })
    const rejection: unknown = await compiler.admit(mlp, undefined, data(2)).catch((error: unknown) => error)
    const expected = /names 2 columns; the model takes (\d+) values per sample/.exec(String(rejection))?.[1]
    const { described } = await compiler.admit(mlp, undefined, data(Number(expected)))
    expect(described && (await readFile(getPath(described))).includes('tributary.centers')).toBe(true)
  })

  it('computes a parameter delta that reproduces the parameters bit for bit', async () => {
    const base = Float32Array.of(1, 2, 3, 4)
    const next = Float32Array.of(1.5, 2, -3, 4e-40)
    const tensors = [{ shape: [4], trainable: true }]
    const delta = await compiler.delta({ base: await writeTemp(base), next: await writeTemp(next), tensors })
    expect(
      await applyParameterDelta(base, bytesSource(await readFile(getPath(delta))), updateLayout(tensors)),
    ).toEqual(next)
  })

  it('computes a version delta that reproduces the file byte for byte', async () => {
    const compiled = await compiler.compile(mlp, { configuration })
    const parameters = (await readFloats(compiled.parameters)).map((value) => 1.01 * value)
    const parts = { manifest: getPath(compiled.manifest), parameters: await writeTemp(parameters) }
    const next = getPath(await compiler.publish({ model: mlp, ...parts }))
    const delta = await compiler.modelDelta({ base: mlp, next })
    const base = await readFile(mlp)
    const expected = await readFile(next)
    const rebuilt = await applyModelDelta(base, await readFile(getPath(delta!)), expected.length)
    expect(expected.equals(rebuilt)).toBe(true)
    expect(await compiler.modelDelta({ base: next, next: await writeTemp(scalar) })).toBeUndefined()
  })

  it('computes a small delta between two versions if the rounds between them were quantized', async () => {
    const { manifest, parameters, tensors } = await compiler.compile(mlp, { configuration })
    const trained = (await readFloats(parameters)).map((value, index) => value + Math.sin(index) / 100)
    const between = { base: getPath(parameters), next: await writeTemp(trained), tensors }
    const rounded = await compiler.quantize({ ...between, type: 'Int4', seed: 1 })
    const parts = { manifest: getPath(manifest), parameters: getPath(rounded.parameters) }
    const next = getPath(await compiler.publish({ model: mlp, ...parts }))
    const rounding = { manifest: parts.manifest, deltas: [getPath(rounded.delta)] }
    const delta = await readFile(getPath((await compiler.modelDelta({ base: mlp, next, rounding }))!))
    const expected = await readFile(next)
    expect(delta.length).toBeLessThan(0.6 * expected.length)
    expect(expected.equals(await applyModelDelta(await readFile(mlp), delta, expected.length))).toBe(true)
  })

  it('quantizes parameters to the values that a node decodes, and returns the residual', async () => {
    const base = Float32Array.of(1, 2, 3, 4)
    const next = Float32Array.of(1.5, 2, -3, 4.25)
    const tensors = [{ shape: [4], trainable: true }]
    const parts = { base: await writeTemp(base), next: await writeTemp(next), tensors }
    const carry = await writeTemp(Float32Array.of(0, 0, 1, 0))
    const made = await compiler.quantize({ ...parts, type: 'Int8', seed: 3, carry })
    const parameters = await readFloats(made.parameters)
    const residual = await readFloats(made.carry)
    expect(
      await applyDelta(base, bytesSource(await readFile(getPath(made.delta))), updateLayout(tensors)),
    ).toEqual(parameters)
    for (const [index, expected] of [1.5, 2, -2, 4.25].entries()) {
      expect(parameters[index]! + residual[index]!).toBeCloseTo(expected, 6)
      expect(Math.abs(residual[index]!)).toBeLessThan(0.1)
    }
  })

  it('permanently rejects a file that is not a model', async () => {
    await expect(compiler.admit(await writeTemp(Buffer.from('not a model')))).rejects.toMatchObject({
      name: 'ModelRefused',
      reason: 'ModelNotServable',
    })
  })

  it.each([
    { op: 'ArgMax', attributes: { axis: int(1) }, why: 'no gradient reaches a weight' },
    { op: 'ReduceMean', attributes: { keepdims: int(0) }, why: 'a single number for the whole batch' },
  ])('admits a model but refuses to train it (last operator: $op)', async ({ op, attributes, why }) => {
    const nodes = [node('MatMul', ['x', 'w'], 'z'), node(op, ['z'], 'y', attributes)]
    const model = await writeTemp(modelBytes({ nodes, initializers: { w: weight(3, 2) } }))
    expect(await compiler.admit(model)).toEqual({ parameterCount: 6 })
    await expect(compiler.compile(model, { configuration })).rejects.toMatchObject({
      reason: 'TrainingNotPossible',
      message: expect.stringContaining(why) as string,
    })
  })

  it('permanently rejects a model whose validation fails unexpectedly', async () => {
    await expect(compiler.admit(mlp, undefined, 'no JSON')).rejects.toMatchObject({ name: 'ModelRefused' })
  })

  it('rejects a trainable model that no node could serve', async () => {
    const nodes = [...MLP.nodes, node('Nonsense', ['y'], 'second')]
    await expect(
      compiler.admit(await writeTemp(modelBytes({ ...MLP, nodes, outputs: ['y', 'second'] }))),
    ).rejects.toMatchObject({
      reason: 'ModelNotServable',
      message: expect.stringContaining('No Op registered for Nonsense') as string,
    })
  })

  it('rejects an invalid training configuration and names the field', async () => {
    const wrong = { ...settings, optimizer: { type: 'SGD', momentum: 7 } }
    const attempt = compiler.compile(mlp, { configuration: JSON.stringify(wrong) })
    await expect(attempt).rejects.toMatchObject({
      reason: 'TrainingNotPossible',
      message: expect.stringContaining('momentum') as string,
    })
  })

  it('returns the ranges of local parameters, and rejects a pattern that matches no parameter', async () => {
    const withNames = (...names: string[]) => ({
      configuration,
      personalization: JSON.stringify({ type: 'LocalParameters', names }),
    })
    const compiled = await compiler.compile(mlp, withNames('*bias'))
    const manifest = await loadManifest(compiled.manifest)
    const local = manifest.parameters.filter((parameter) => parameter.local)
    expect(local.map(({ initializer }) => initializer).every((name) => name.endsWith('bias'))).toBe(true)
    expect(compiled.localRanges?.map(({ start }) => start)).toEqual(local.map(({ offset }) => offset))
    expect(compiled.localRanges).not.toHaveLength(0)
    await expect(compiler.compile(mlp, withNames('head.*'))).rejects.toMatchObject({
      reason: 'TrainingNotPossible',
      message: expect.stringContaining('"head.*" matches no parameter; training changes "') as string,
    })
  })

  it('compiles a second model for Ditto', async () => {
    const personalization = JSON.stringify({ type: 'Ditto', lambda: 0.5 })
    const { personal } = await compiler.compile(mlp, { configuration, personalization })
    if (!personal) throw new Error('expected a personal model')
    const manifest = await loadManifest(personal.manifest)
    expect(manifest.objective).toEqual({ type: 'Proximal', mu: 0.5 })
    expect(personal.trainingStep.byteLength).toBeGreaterThan(0)
  })

  it('rejects a small file that expands beyond the memory limit, and says which limit to raise', async () => {
    const sides = { shape: [2], type: 'int64', data: BigInt64Array.of(22_000n, 22_000n) } as const
    const nodes = [
      node('ConstantOfShape', ['sides'], 'zeros'),
      node('ReduceSum', ['zeros'], 'sum', { keepdims: int(0) }),
      node('MatMul', ['x', 'w'], 'product'),
      node('Add', ['product', 'sum'], 'y'),
    ]
    const model = await writeTemp(modelBytes({ nodes, initializers: { sides, w: weight(3, 2) } }))
    const lowMemory = startTestCompiler({ folder: dir, memoryBytes: () => 300 * MIB })
    await expect(lowMemory.compile(model, { configuration })).rejects.toMatchObject({
      reason: 'TrainingNotPossible',
      message:
        'compiling the model failed: it needs more memory than the 300 MiB limit: ' +
        'node "zeros" (ConstantOfShape) takes 1847 MiB at once; ' +
        'raise hub.resources.limits.memory, of which 300 MiB are available to the compiler, and recreate the FederatedRound',
    })
    await lowMemory.close()
  })

  it('cancels running and queued jobs when their signal aborts', async () => {
    const deletion = new AbortController()
    const expected = [deletion.signal, deletion.signal, undefined]
    const [running, waiting, next] = expected.map(async (signal) => compiler.admit(mlp, signal))
    deletion.abort(new Error('deleted'))
    await expect(running).rejects.toThrow('deleted')
    await expect(waiting).rejects.toThrow('deleted')
    expect(await next).toHaveProperty('parameterCount')
  })

  it('reclaims space and succeeds when the disk is full', async () => {
    const disk = await SmallDisk.mount()
    const onSmallDisk = startTestCompiler({ folder: disk.path })
    try {
      await disk.fillLeaving(0)
      registerReclaimer(async () => disk.removeBallast())
      expect(await onSmallDisk.compile(mlp, { configuration })).toHaveProperty('trainableCount')
    } finally {
      await onSmallDisk.close()
      await disk.unmount()
    }
  })

  it('retries a job whose worker was killed, since another process may have used up the memory', async () => {
    const entry = new URL('../testing/killed-once.ts', import.meta.url)
    const onFullMachine = startTestCompiler({ folder: dir, entry })
    expect(await onFullMachine.admit(join(dir, 'mark'))).toEqual({ parameterCount: 1 })
    await onFullMachine.close()
  })

  it('rejects a job that has crashed the hub twice', async () => {
    const journal = { run: async () => Promise.reject(new QuarantinedError(2)) }
    const hub = startTestCompiler({ folder: dir, journal, memoryBytes: () => 300 * MIB })
    await expect(hub.admit(mlp)).rejects.toMatchObject({
      reason: 'ModelNotServable',
      message:
        'validating the model crashed the hub 2 times; raise hub.resources.limits.memory, of which 300 MiB are available ' +
        'to the compiler; the hub then retries',
      memoryBytes: 300 * MIB,
    })
    await hub.close()
  })

  it('kills a job that times out', async () => {
    const shortTimeout = startTestCompiler({ timeoutMs: 1 })
    await expect(shortTimeout.admit(mlp)).rejects.toMatchObject({
      name: 'ModelRefused',
      message: expect.stringMatching(
        /failed: it took longer than 0.001 s; use a smaller model, .*hub\.resources\.requests\.cpu/,
      ) as string,
    })
    await shortTimeout.close()
  })
})

describe('label settings', () => {
  it('publishes the given anomaly threshold, and never the one of the base version', async () => {
    const admitted = await compiler.admit(await writeTemp(scalar), undefined, '{"reconstruct":true}')
    const model = getPath(admitted.described ?? scalar)
    const compiled = await compiler.compile(model, {
      configuration: JSON.stringify({ ...settings, loss: { type: 'MeanSquaredError' } }),
    })
    const parts = { manifest: getPath(compiled.manifest), parameters: getPath(compiled.parameters) }
    const first = getPath(await compiler.publish({ ...parts, model, anomalyThreshold: 0.5 }))
    const second = getPath(await compiler.publish({ ...parts, model: first }))
    expect(descriptionIn(await readFile(first))?.anomaly).toEqual({ threshold: 0.5 })
    expect(descriptionIn(await readFile(second))?.anomaly).toEqual({})
  })

  it('admits a model with its own loss as it is, and evaluates it without a configuration', async () => {
    const file = await writeTemp(getCase('Dice').model)
    expect(await compiler.admit(file)).not.toHaveProperty('described')
    const compiled = await compiler.compile(file, { configuration: '', evaluationOnly: true })
    expect((await loadManifest(compiled.manifest)).loss).toEqual({
      type: 'Model',
      output: 'loss',
      labels: ['mask'],
    })
  })
})
