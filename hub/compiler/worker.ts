// The compiler's child process runs one job and writes the results to files. Importing this file runs nothing.
import { readFile, writeFile } from 'node:fs/promises'
import {
  assertLoadable,
  assertServable,
  type CompiledModel,
  compileEvaluation,
  countParameters,
  ModelError,
  Personalization,
  type Model,
  publishModel,
  readManifest,
  readModel,
  type TrainingConfigurationInput,
} from '#training/index.ts'
import { encodeModelDelta } from '#federation/artifact/model-delta.ts'
import { updateLayout } from '#federation/codecs/layout.ts'
import { getQuantization } from '#federation/codecs/codec.ts'
import { encodeParameterDelta } from '#federation/codecs/deltas/lossless-delta.ts'
import { encodeQuantizedDelta } from '#federation/codecs/deltas/quantized-delta.ts'
import { openFile } from '#federation/codecs/source.ts'
import { withAnomalyThreshold } from '#training/data/anomaly-score.ts'
import { descriptionIn } from '#training/data/data-description.ts'
import {
  listUnlearnedScales,
  prepareForServing,
  withClassThreshold,
  withLearnedScales,
} from '#training/data/data.ts'
import { joinFrozenFile } from '#training/runtime/features/frozen-file.ts'
import { compileForPod, estimateEvaluationPod, type PodModel } from '#training/compiler/memory/pod.ts'
import { localRanges } from '#training/compiler/personalization.ts'
import { ownRole } from '#lib/process/role.ts'
import { serveParent } from '#lib/process/serve-parent.ts'
import type {
  CompiledTraining,
  CompileSettings,
  OutputFile,
  ModelDeltaParts,
  QuantizeParts,
} from '#federation/coordinator/compiler.ts'
import { temporaryPath } from '#lib/files/records.ts'
import type { CompilerJob, CompilerResults, CompilerWork } from './jobs.ts'

type WriteOutput = (bytes: Uint8Array) => Promise<OutputFile>

async function runJob({ job, results }: CompilerWork): Promise<CompilerResults[keyof CompilerResults]> {
  const output: WriteOutput = async (bytes) => {
    const path = temporaryPath(results)
    await writeFile(path, bytes)
    return { path, byteLength: bytes.byteLength }
  }
  switch (job.kind) {
    case 'admit':
      return admit(job, output).catch(rejectModel)
    case 'compile':
      return compile(job, output)
    case 'publish': {
      const manifest = readManifest(JSON.parse(await readFile(job.manifest, 'utf8')))
      const parameters = await readFile(job.parameters)
      const published = await publishModel(await readFile(job.model), manifest, parameters)
      const described = manifest.loss.type === 'Model' ? withClassThreshold(published) : published
      return output(withAnomalyThreshold(described, job.anomalyThreshold))
    }
    case 'delta': {
      const parameters = [await readFloats(job.base), await readFloats(job.next)] as const
      return output(encodeParameterDelta(...parameters, updateLayout(job.tensors)))
    }
    case 'quantize':
      return quantize(job, output)
    case 'modelDelta':
      return encodeVersionDelta(job, output)
  }
}

async function quantize(
  { type, tensors, seed, ...parts }: QuantizeParts,
  output: WriteOutput,
): Promise<CompilerResults['quantize']> {
  const { published, delta, carry } = await encodeQuantizedDelta({
    base: await readFloats(parts.base),
    next: await readFloats(parts.next),
    seed,
    ...(parts.carry !== undefined && { carry: await readFloats(parts.carry) }),
    layout: updateLayout(tensors),
    quantization: getQuantization(type, PUBLICATION_RANK),
  })
  const made = { parameters: await output(toBytes(published)), delta: await output(delta) }
  return { ...made, carry: await output(toBytes(carry)) }
}

async function encodeVersionDelta(
  { base, next, rounding }: ModelDeltaParts,
  output: WriteOutput,
): Promise<CompilerResults['modelDelta']> {
  const rounded = rounding && {
    parameters: readManifest(JSON.parse(await readFile(rounding.manifest, 'utf8'))).parameters,
    deltas: await Promise.all(rounding.deltas.map(async (path) => readFile(path))),
  }
  const delta = await encodeModelDelta(await readFile(base), await readFile(next), rounded)
  return delta && output(delta)
}

function toBytes({ buffer, byteOffset, byteLength }: Float32Array): Uint8Array {
  return new Uint8Array(buffer, byteOffset, byteLength)
}

/** The rank of the low-rank part matches the upload default. A higher rank would cost time but no extra bytes. */
const PUBLICATION_RANK = 16

async function readFloats(path: string): Promise<Float32Array> {
  const file = await openFile(path)
  try {
    const values = new Float32Array(file.size / Float32Array.BYTES_PER_ELEMENT)
    await file.read(0, new Uint8Array(values.buffer))
    return values
  } finally {
    await file.close()
  }
}

async function admit(
  { model, data }: CompilerJob & { kind: 'admit' },
  output: WriteOutput,
): Promise<CompilerResults['admit']> {
  const described = await rewriteForServing(model, data, output)
  globalThis.gc?.()
  return { parameterCount: await checkServable(described?.path ?? model), ...(described && { described }) }
}

/** Returns undefined if the file is served as it is. */
async function rewriteForServing(
  path: string,
  data: string,
  output: WriteOutput,
): Promise<OutputFile | undefined> {
  return data === '' ? undefined : output(prepareForServing(await readFile(path), data))
}

/** Admission checks only that nodes can serve the model. Compilation reports whether a campaign can train it. */
async function checkServable(path: string): Promise<number> {
  const parameterCount = await validateFile(path)
  globalThis.gc?.()
  await assertServable(path)
  return parameterCount
}

/** Returns the number of parameters. */
async function validateFile(path: string): Promise<number> {
  const bytes = await readFile(path)
  assertLoadable(bytes)
  // Throws if the data description comes from a newer release, because agents would reject it.
  descriptionIn(bytes)
  globalThis.gc?.()
  return countParameters(bytes)
}

/** Only system errors, such as a full disk, are retryable. Any other error would recur, so reject the model. */
function rejectModel(error: unknown): never {
  if (!(error instanceof Error) || 'syscall' in error || error instanceof ModelError) throw error
  throw new ModelError(`the model cannot be read: ${error.message}`)
}

/** A separate function lets the caller garbage-collect the file's bytes. V8 ignores native memory pressure. */
async function loadModel(path: string): Promise<Model> {
  return readModel(await readFile(path))
}

/** The compiler validates the configuration against its schema and names the invalid field. */
async function compile(
  { model: path, settings }: CompilerJob & { kind: 'compile' },
  output: WriteOutput,
): Promise<CompiledTraining> {
  const { survey, unsurveyed, ...others } = settings
  if (unsurveyed !== undefined) {
    const warnings = warnOfUnlearnedScales(listUnlearnedScales(await readFile(path), unsurveyed))
    const compiled = await compileFile(path, others, output)
    return { ...compiled, warnings: [...warnings, ...(compiled.warnings ?? [])] }
  }
  if (!survey) return compileFile(path, others, output)
  const scaled = await output(
    withLearnedScales(await readFile(path), survey.data, survey.columns, survey.labels),
  )
  return { ...(await compileFile(scaled.path, others, output)), model: scaled }
}

function warnOfUnlearnedScales([first, ...others]: readonly string[]): string[] {
  if (first === undefined) return []
  const names = others.length === 0 ? first : `${first} and ${others.length} more`
  return [
    `no campaign has learned scale Standard or missing Mean for this version (${names}), so it is evaluated on ` +
      'unscaled values, with 0 for missing ones; train it first, or declare Fixed numbers',
  ]
}

async function compileFile(
  path: string,
  settings: CompileSettings,
  output: WriteOutput,
): Promise<CompiledTraining> {
  const model = await loadModel(path)
  globalThis.gc?.()
  const { shared, personal, podBytes, slowdown } = await compileModels(model, settings)
  const frozen = joinFrozenFile(shared)
  return {
    manifest: await output(toJsonBytes(shared.manifest)),
    trainingStep: await output(shared.trainingStep),
    evaluation: await output(shared.evaluation),
    ...(frozen && { base: await output(frozen) }),
    ...(shared.gpuStep && { gpuStep: await output(shared.gpuStep) }),
    parameters: await output(shared.initialParameters),
    warnings: slowdown === undefined ? shared.warnings : [slowdown, ...shared.warnings],
    podBytes,
    trainableCount: shared.manifest.trainableCount,
    tensors: shared.manifest.parameters.map(({ shape, trainable }) => ({ shape, trainable })),
    localRanges: localRanges(shared.manifest),
    ...(personal && {
      personal: {
        manifest: await output(toJsonBytes(personal.manifest)),
        trainingStep: await output(personal.trainingStep),
        ...(personal.gpuStep && { gpuStep: await output(personal.gpuStep) }),
      },
    }),
  }
}

async function compileModels(
  model: Model,
  { configuration, personalization, evaluationOnly, podLimitBytes }: CompileSettings,
): Promise<Omit<PodModel, 'shared'> & { shared: Omit<CompiledModel, 'report'> }> {
  if (evaluationOnly) {
    const shared = await compileEvaluation(model, JSON.parse(configuration || '{}'))
    return { shared, podBytes: estimateEvaluationPod(model, shared) }
  }
  const own = personalization === undefined ? undefined : Personalization.parse(JSON.parse(personalization))
  const parsed = JSON.parse(configuration) as TrainingConfigurationInput
  return compileForPod(model, { configuration: parsed, personalization: own, podLimitBytes })
}

function toJsonBytes(value: object): Buffer {
  return Buffer.from(JSON.stringify(value))
}

if (ownRole() === 'compiler') await serveParent(async (work) => runJob(work as CompilerWork))
