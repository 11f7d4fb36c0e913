import { describe, expect, it } from 'vitest'
import { getQuantization } from '../codecs/codec.ts'
import { EncodingError } from '../codecs/errors.ts'
import { updateLayout } from '../codecs/layout.ts'
import { encodeQuantizedDelta } from '../codecs/deltas/quantized-delta.ts'
import { floatTensor, type TensorValue } from '#training/graph/graph.ts'
import { modelBytes, node, someNumbers, x } from '#training/testdata/models.ts'
import { applyModelDelta, encodeModelDelta } from './model-delta.ts'

const INPUTS = 64
const HIDDEN = 48

function randomWeights(seed: number, step: number): number[] {
  const changes = someNumbers(INPUTS * HIDDEN, seed + 100)
  return someNumbers(INPUTS * HIDDEN, seed).map((value, index) => value + (step * changes[index]!) / 100)
}

function buildModel(first: Iterable<number>, second: Iterable<number>, name = 'w2'): Uint8Array {
  const initializers: Record<string, TensorValue> = {
    w1: floatTensor([...first], [INPUTS, HIDDEN]),
    [name]: floatTensor([...second], [HIDDEN, INPUTS]),
  }
  const nodes = [node('MatMul', ['x', 'w1'], 'h'), node('MatMul', ['h', name], 'y')]
  return modelBytes({ nodes, initializers, inputs: [x('batch', INPUTS)] })
}

/** The same graph, with weights that drift slightly at each step. */
function version(step: number, name = 'w2'): Uint8Array {
  return buildModel(randomWeights(1, step), randomWeights(2, step), name)
}

const base = version(0)
const next = version(1)
const delta = (await encodeModelDelta(base, next))!

describe('model deltas', () => {
  it('reconstructs the exact file from a smaller delta', async () => {
    const rebuilt = await applyModelDelta(base, delta, next.length)
    expect(Buffer.from(rebuilt).equals(next)).toBe(true)
    expect(delta.length).toBeLessThan(0.8 * next.length)
  })

  it('reconstructs the exact file when the graph has changed too', async () => {
    const renamed = version(1, 'a-much-longer-name-than-before')
    const rebuilt = await applyModelDelta(base, (await encodeModelDelta(base, renamed))!, renamed.length)
    expect(Buffer.from(rebuilt).equals(renamed)).toBe(true)
  })

  it('handles files at unaligned memory offsets', async () => {
    const shifted = new Uint8Array(base.length + 3).subarray(3)
    shifted.set(base)
    expect(Buffer.from((await encodeModelDelta(shifted, next))!).equals(delta)).toBe(true)
    const rebuilt = await applyModelDelta(shifted, delta, next.length)
    expect(Buffer.from(rebuilt).equals(next)).toBe(true)
  })

  it('produces no delta for models without common weights', async () => {
    const other = modelBytes({
      nodes: [node('MatMul', ['x', 'v'], 'y')],
      initializers: { v: floatTensor(someNumbers(INPUTS * INPUTS, 3), [INPUTS, INPUTS]) },
      inputs: [x('batch', INPUTS)],
    })
    expect(await encodeModelDelta(other, next)).toBeUndefined()
  })

  it('throws or returns different bytes if the delta is corrupt or the base is wrong', async () => {
    const cases = [{ from: version(5), bytes: delta }]
    for (let at = 0; at < delta.length; at += 397) {
      const bytes = Uint8Array.from(delta)
      bytes[at] = bytes[at]! ^ 0xff
      cases.push({ from: base, bytes })
    }
    for (const { from, bytes } of cases) {
      const rebuilt = await applyModelDelta(from, bytes, next.length).catch((error: unknown) => error)
      if (rebuilt instanceof Uint8Array) expect(Buffer.from(rebuilt).equals(next)).toBe(false)
      else expect(rebuilt).toBeInstanceOf(EncodingError)
    }
  })

  it.each([
    ['that is truncated', delta.subarray(0, 6), next.length, /ends at byte/],
    ['in another format', Buffer.from('not a difference'), next.length, /does not begin with TRM1/],
    ['from a newer release', Buffer.from('TRM2 and more'), next.length, /format version 2 .* newer release/],
    ['for a smaller file', delta, 1000, /out of bounds/],
    ['for a larger file', delta, next.length + 1, /ends at byte/],
  ])('rejects an invalid delta (%s)', async (_, bytes, size, reason) => {
    await expect(applyModelDelta(base, bytes, size)).rejects.toThrow(reason)
  })
})

describe('model deltas with quantized parameters', () => {
  // The parameter order in training differs from the order in the file.
  const parameters = [
    { name: 'w2', initializer: 'w2', shape: [HIDDEN, INPUTS], trainable: true },
    { name: 'w1', initializer: 'w1', shape: [INPUTS, HIDDEN], trainable: true },
  ]
  const layout = updateLayout(parameters)
  const vectorAt = (step: number) => Float32Array.from([...randomWeights(2, step), ...randomWeights(1, step)])
  const modelWith = (values: Float32Array) =>
    buildModel(values.subarray(INPUTS * HIDDEN), values.subarray(0, INPUTS * HIDDEN))

  async function quantizeSteps(type: 'Int8' | 'Int4', steps: number) {
    let published = vectorAt(0)
    const deltas: Uint8Array[] = []
    for (let seed = 1; seed <= steps; seed++) {
      const request = { base: published, next: vectorAt(seed), layout, seed }
      const made = await encodeQuantizedDelta({ ...request, quantization: getQuantization(type, 16) })
      published = made.published
      deltas.push(made.delta)
    }
    return { deltas, next: modelWith(published) }
  }

  it.each([
    ['Int8', 1, 0.3],
    ['Int4', 1, 0.2],
    ['Int4', 2, 0.4],
  ] as const)(
    'reconstructs the exact file from small deltas (codec: %s, steps: %i, maximum share of the file size: %f)',
    async (type, steps, share) => {
      const { deltas, next } = await quantizeSteps(type, steps)
      const delta = (await encodeModelDelta(base, next, { parameters, deltas }))!
      expect(delta.length).toBeLessThan(share * next.length)
      const rebuilt = await applyModelDelta(base, delta, next.length)
      expect(Buffer.from(rebuilt).equals(next)).toBe(true)
    },
  )

  it('derives two parameters from one tied weight of a user-supplied file', async () => {
    const shared = modelBytes({
      nodes: [node('MatMul', ['x', 'w'], 'h'), node('MatMul', ['h', 'w'], 'y')],
      initializers: { w: floatTensor(someNumbers(INPUTS * INPUTS), [INPUTS, INPUTS]) },
      inputs: [x('batch', INPUTS)],
    })
    const twice = ['a', 'b'].map((name) => ({
      name,
      initializer: 'w',
      shape: [INPUTS, INPUTS],
      trainable: true,
    }))
    const start = Float32Array.from([...someNumbers(INPUTS * INPUTS), ...someNumbers(INPUTS * INPUTS)])
    const request = {
      base: start,
      next: start.map((value, index) => value + 0.01 * Math.sin(index)),
      seed: 1,
    }
    const quantization = getQuantization('Int4', 16)
    const own = await encodeQuantizedDelta({ ...request, layout: updateLayout(twice), quantization })
    const weights = [own.published.subarray(0, INPUTS * INPUTS), own.published.subarray(INPUTS * INPUTS)]
    const next = modelBytes({
      nodes: [node('MatMul', ['x', 'a'], 'h'), node('MatMul', ['h', 'b'], 'y')],
      initializers: {
        a: floatTensor([...weights[0]!], [INPUTS, INPUTS]),
        b: floatTensor([...weights[1]!], [INPUTS, INPUTS]),
      },
      inputs: [x('batch', INPUTS)],
    })
    const delta = (await encodeModelDelta(shared, next, { parameters: twice, deltas: [own.delta] }))!
    expect(delta.length).toBeLessThan(0.2 * next.length)
    expect(Buffer.from(await applyModelDelta(shared, delta, next.length)).equals(next)).toBe(true)
  })

  it("falls back to a lossless delta when a parameter is missing from the file's weights", async () => {
    const { deltas, next } = await quantizeSteps('Int4', 1)
    const others = parameters.map((parameter) => ({ ...parameter, name: `other-${parameter.name}` }))
    const delta = (await encodeModelDelta(base, next, { parameters: others, deltas }))!
    expect(delta).toEqual(await encodeModelDelta(base, next))
  })

  it('throws or returns different bytes if the delta is corrupt', async () => {
    const { deltas, next } = await quantizeSteps('Int4', 1)
    const delta = (await encodeModelDelta(base, next, { parameters, deltas }))!
    for (let at = 0; at < delta.length; at += 97) {
      const bytes = delta.with(at, delta[at]! ^ 0xff)
      const rebuilt = await applyModelDelta(base, bytes, next.length).catch((error: unknown) => error)
      if (rebuilt instanceof Uint8Array) expect(Buffer.from(rebuilt).equals(next)).toBe(false)
      else expect(rebuilt).toBeInstanceOf(EncodingError)
    }
  })
})
