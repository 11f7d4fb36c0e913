/*
 * `tributary model compile`: builds the compiler configuration and writes the compiled training files. Flags override
 * the configuration file.
 */
import { mkdir, writeFile } from 'node:fs/promises'
import path from 'node:path'

import {
  type CompiledModel,
  type CompileReport,
  compileTraining,
  type Model,
  ModelError,
  type TrainingConfigurationInput,
} from '#training/index.ts'
import { attempt, readBounded } from '#federation/files.ts'

export interface CompileFlags {
  readonly out: string
  readonly loss?: string
  readonly optimizer?: string
  readonly batchSize?: string
  readonly evaluationBatchSize?: string
  readonly frozen?: string[]
  readonly output?: string
  readonly memoryLimit?: string
  readonly threads?: string
  readonly configuration?: string
  readonly json?: true
}

const CONFIGURATION_LIMIT = 2 ** 20

/** Compiles the model, writes the output files and returns the report. */
export async function compileInto(folder: string, model: Model, flags: CompileFlags): Promise<CompileReport> {
  const compiled = await compileTraining(model, await configurationFrom(flags))
  await attempt(folder, 'write', () => mkdir(folder, { recursive: true }))
  for (const [name, content] of Object.entries(filesOf(compiled))) {
    const file = path.join(folder, name)
    await attempt(file, 'write', () => writeFile(file, content))
  }
  return compiled.report
}

function filesOf(compiled: CompiledModel): Record<string, Uint8Array | string> {
  return {
    'training-step.onnx': compiled.trainingStep,
    'evaluation.onnx': compiled.evaluation,
    ...(compiled.base && { 'base.bin': compiled.base }),
    ...(compiled.gpuStep && { 'gpu-step.onnx': compiled.gpuStep }),
    'manifest.json': jsonText(compiled.manifest),
    'parameters.bin': compiled.initialParameters,
    'report.json': jsonText(compiled.report),
  }
}

/** Merges the configuration file and the flags. The compiler's schema validates the result. */
async function configurationFrom(flags: CompileFlags): Promise<TrainingConfigurationInput> {
  const { loss, optimizer, batchSize, evaluationBatchSize, frozen, output, memoryLimit, threads } = flags
  const given = {
    ...(flags.configuration !== undefined && (await configurationFile(flags.configuration))),
    ...(loss !== undefined && { loss: { type: loss } }),
    ...(optimizer !== undefined && { optimizer: { type: optimizer } }),
    ...(batchSize !== undefined && { batchSize: wholeNumber('--batch-size', batchSize) }),
    ...(evaluationBatchSize !== undefined && {
      evaluationBatchSize: wholeNumber('--evaluation-batch-size', evaluationBatchSize),
    }),
    ...(memoryLimit !== undefined && { memoryLimitBytes: bytes('--memory-limit', memoryLimit) }),
    ...(threads !== undefined && { threads: wholeNumber('--threads', threads) }),
    ...(frozen !== undefined && { frozen }),
    ...(output !== undefined && { output }),
  }
  return given as TrainingConfigurationInput
}

function wholeNumber(flag: string, text: string): number {
  if (/^[1-9][0-9]*$/.test(text)) return Number(text)
  throw new ModelError(`${flag} is ${JSON.stringify(text)}, expected a positive integer`)
}

const UNITS: Readonly<Record<string, number>> = {
  '': 1,
  k: 1e3,
  M: 1e6,
  G: 1e9,
  Ki: 2 ** 10,
  Mi: 2 ** 20,
  Gi: 2 ** 30,
}

function bytes(flag: string, text: string): number {
  const [, count, unit = ''] = /^([1-9][0-9]*)(k|M|G|Ki|Mi|Gi)?$/.exec(text) ?? []
  if (count !== undefined) return Number(count) * (UNITS[unit] ?? 1)
  throw new ModelError(
    `${flag} is ${JSON.stringify(text)}, expected an integer number of bytes with an optional suffix k, M, G, Ki, Mi or Gi`,
  )
}

async function configurationFile(file: string): Promise<object> {
  const text = Buffer.from(await readBounded(file, CONFIGURATION_LIMIT)).toString('utf8')
  const value = parsed(text)
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) return value
  throw new ModelError(`${file} is not a training configuration: expected a JSON object`)
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}

function jsonText(value: unknown): string {
  return `${JSON.stringify(value, undefined, 2)}\n`
}
