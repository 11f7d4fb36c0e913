// The global model of a task, as the hub sent it: the parameter vector and the constants. Tensors are read in slices, so
// memory does not grow with the model.
import { type FileHandle, open, readFile } from 'node:fs/promises'

import { TensorDescriptor } from '#federation/trainer/descriptor.ts'
import { requireField, TrainingFailure } from '#federation/wire/training-failures.ts'
import { readExactly, readHeader } from '#util/safetensors/file.ts'
import { isFloatDtype, readFloats, writeFloats } from '#util/safetensors/floats.ts'
import { countBytes, DTYPE_BYTES, planFile, type StoredTensor } from '#util/safetensors/header.ts'

import { toBytes } from '#util/typed-arrays.ts'
import type { ModelFiles } from '../jobs.ts'

/** A tensor in an open file. */
export interface FileTensor extends StoredTensor {
  readonly file: FileHandle
}

/** Elements per read. */
export const SLICE = 256 * 1024

export class GlobalModel implements AsyncDisposable {
  readonly descriptor: TensorDescriptor
  /** Parameters and constants, without tied names. */
  readonly tensors = new Map<string, FileTensor>()
  readonly #files: FileHandle[] = []

  private constructor(descriptor: TensorDescriptor) {
    this.descriptor = descriptor
  }

  static async open({ manifest, base }: ModelFiles, parameters: string): Promise<GlobalModel> {
    const { data: descriptor } = TensorDescriptor.safeParse(JSON.parse(await readFile(manifest, 'utf8')))
    if (!descriptor)
      throw new TrainingFailure(
        'GraphsUnusable',
        'this release cannot read the tensor descriptor: upgrade the edge image',
      )
    const model = new GlobalModel(descriptor)
    try {
      await model.#addParameters(parameters)
      if (descriptor.constants.length > 0) await model.#addConstants(requireField(base, 'graphs.base'))
      return model
    } catch (error) {
      await model[Symbol.asyncDispose]()
      throw error
    }
  }

  get(name: string): FileTensor {
    const tensor = this.tensors.get(name)
    if (tensor) return tensor
    throw new TrainingFailure('GraphsUnusable', `the tensor descriptor names ${name}, but the files lack it`)
  }

  /** Writes the safetensors file for the trainer. Tied tensors are repeated, so that any loader finds every name. */
  async writeTo(output: FileHandle): Promise<void> {
    const { names, tied, parameters } = this.descriptor
    const targets = new Map(tied.map(({ name, to }) => [name, to]))
    const doubles = new Set(parameters.filter(({ dtype }) => dtype === 'F64').map(({ name }) => name))
    const { header, tensors } = planFile(
      names.map((name) => {
        const source = this.get(targets.get(name) ?? name)
        return { name, shape: source.shape, dtype: doubles.has(source.name) ? 'F64' : source.dtype, source }
      }),
      { names: JSON.stringify(names) },
    )
    await output.writeFile(header)
    const buffer = new Float64Array(SLICE)
    for (const { dtype, source } of tensors) {
      for await (const { bytes } of readSlices(source, buffer)) {
        const widen = () =>
          writeFloats('F64', new Float32Array(buffer.buffer, 0, bytes.length / DTYPE_BYTES.F32))
        await output.writeFile(dtype === source.dtype ? bytes : widen())
      }
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#files.map(async (file) => await file.close()))
  }

  async #addParameters(path: string): Promise<void> {
    const file = await this.#open(path)
    const { parameters, parameterCount } = this.descriptor
    const { size } = await file.stat()
    const expected = parameterCount * DTYPE_BYTES.F32
    if (size !== expected)
      throw new TrainingFailure(
        'GraphsUnusable',
        `the parameters have ${size} bytes, the descriptor needs ${expected}`,
      )
    for (const { name, shape, offset } of parameters) {
      const place = { start: offset * DTYPE_BYTES.F32, byteLength: countBytes({ dtype: 'F32', shape }) }
      this.tensors.set(name, { name, shape, dtype: 'F32', file, ...place })
    }
  }

  async #addConstants(path: string): Promise<void> {
    const file = await this.#open(path)
    for (const tensor of (await readHeader(file)).tensors) this.tensors.set(tensor.name, { ...tensor, file })
  }

  async #open(path: string): Promise<FileHandle> {
    const file = await open(path)
    this.#files.push(file)
    return file
  }
}

export function countElements({ dtype, byteLength }: StoredTensor): number {
  return byteLength / DTYPE_BYTES[dtype]
}

/** Yields the tensor's data in slices that all reuse `buffer`. */
async function* readSlices(tensor: FileTensor, buffer: Float64Array): AsyncGenerator<{ bytes: Uint8Array }> {
  const step = SLICE * DTYPE_BYTES[tensor.dtype]
  for (let done = 0; done < tensor.byteLength; done += step) {
    const bytes = toBytes(buffer).subarray(0, Math.min(step, tensor.byteLength - done))
    yield { bytes: await readExactly(tensor.file, bytes, tensor.start + done) }
  }
}

/** Reads `count` elements from element `first` on, without converting them. */
export async function readRaw(tensor: FileTensor, first: number, count: number): Promise<Uint8Array> {
  const width = DTYPE_BYTES[tensor.dtype]
  return await readExactly(tensor.file, new Uint8Array(count * width), tensor.start + first * width)
}

/** Fills `into` with the values of a floating-point tensor, from element `first` on. */
export async function readValues(
  tensor: FileTensor,
  first: number,
  into: Float32Array,
): Promise<Float32Array> {
  const { dtype, file, start } = tensor
  if (!isFloatDtype(dtype)) throw new TypeError(`${dtype} is not a floating-point type`)
  if (dtype !== 'F32') return readFloats(dtype, await readRaw(tensor, first, into.length), into)
  await readExactly(file, toBytes(into), start + first * DTYPE_BYTES.F32)
  return into
}
