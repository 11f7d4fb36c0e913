// The job that decides whether a file can be a version of an EdgeModel.
import { readFile } from 'node:fs/promises'
import type { OutputFile } from '#federation/coordinator/compiler.ts'
import { collectLargeGarbage } from '#util/process/memory.ts'
import { isFloatDtype } from '#util/safetensors/floats.ts'
import { descriptionIn, withDescription } from '#training/data/data-description.ts'
import { prepareForServing } from '#training/data/data.ts'
import { hasOnlyPlaceholders, withScalesOf } from '#training/data/imported-scales.ts'
import { ModelError } from '#training/errors.ts'
import { assertLoadable, assertServable, countParameters } from '#training/onnx/servable.ts'
import { withTfliteForm } from '#training/tflite/form.ts'
import { toOnnx } from '#training/tflite/import.ts'
import type { CompilerJob, CompilerResults } from './jobs.ts'
import type { WriteOutput } from './output.ts'
import { withQuantizedForm } from './quantized/form.ts'
import { countElements } from './tensors/describe.ts'
import { detectFileFormat } from './tensors/read.ts'
import { readSafetensorsFile } from './tensors/safetensors-file.ts'
import { inspect } from './untrained.ts'

export async function admit(
  job: CompilerJob & { kind: 'admit' },
  output: WriteOutput,
): Promise<CompilerResults['admit']> {
  const { model, data } = job
  if ((await detectFileFormat(model)) === 'safetensors') return admitSafetensors(model, data)
  const described = await rewriteForServing(job, output)
  collectLargeGarbage(model)
  const path = described?.path ?? model
  const parameterCount = await checkServable(path)
  collectLargeGarbage(path)
  const untrained = await inspect({ model: path, data })
  return { parameterCount, ...(described && { described }), ...(untrained.length > 0 && { untrained }) }
}

async function admitSafetensors(path: string, data: string): Promise<CompilerResults['admit']> {
  if (data !== '') {
    throw new ModelError(
      'spec.inputs and spec.outputs describe how nodes serve an ONNX model, but the source is a safetensors file, ' +
        'which nodes only store; remove both fields, or export an ONNX file with tributary_fl.torch.export',
    )
  }
  const tensors = [...readSafetensorsFile(await readFile(path)).tensors.values()]
  return { parameterCount: countElements(tensors.filter(({ dtype }) => isFloatDtype(dtype))) }
}

/** Returns undefined if the file is served as it is. */
async function rewriteForServing(
  { model: path, data, form, stable }: CompilerJob & { kind: 'admit' },
  output: WriteOutput,
): Promise<OutputFile | undefined> {
  const source = await readFile(path)
  const onnx = toOnnx(source, data)
  // Explains an invalid file, unless the data settings do.
  if (data === '') assertLoadable(onnx)
  let prepared = prepareForServing(onnx, data)
  if (stable && data !== '')
    prepared = inherit(prepared, await readFile(stable.path), data, stable.givesScales)
  // An ONNX file's own claim to a .tflite form is never trusted: it may have been edited since.
  const version = await withQuantizedForm(withTfliteForm(prepared), form)
  return version === source ? undefined : output(version)
}

/** The new file takes the same input as the stable version, so applications can go on sending the same raw values. */
function inherit(file: Uint8Array, stable: Uint8Array, data: string, takesScales: boolean): Uint8Array {
  const scaled = takesScales && hasOnlyPlaceholders(file, data) ? withScalesOf(stable, file, data) : file
  const own = descriptionIn(file)
  const reading = descriptionIn(stable)?.reading
  return own?.reading === undefined && reading !== undefined
    ? withDescription(scaled, { ...own, reading })
    : scaled
}

/** Admission checks only that nodes can serve the model. Compilation reports whether a campaign can train it. */
async function checkServable(path: string): Promise<number> {
  const parameterCount = await validateFile(path)
  collectLargeGarbage(path)
  await assertServable(path)
  return parameterCount
}

/** Returns the number of parameters. */
async function validateFile(path: string): Promise<number> {
  const bytes = await readFile(path)
  assertLoadable(bytes)
  // Throws if the data description comes from a newer release, because agents would reject it.
  descriptionIn(bytes)
  collectLargeGarbage(path)
  return countParameters(bytes)
}
