import { mkdir, writeFile } from 'node:fs/promises'
import path from 'node:path'

import { tryParseJson } from '#util/attempt.ts'
import {
  type CompiledModel,
  type CompileReport,
  compileTraining,
  type Model,
  ModelError,
  type TrainingConfigurationInput,
} from '#training/index.ts'
import { withFileErrors, readBounded } from '#util/files/bounded.ts'
import { toJson } from '../output/files.ts'

export interface CompileFlags {
  readonly out: string
  readonly loss?: string
  readonly lossOutput?: string
  readonly labels?: string[]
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

const MAX_CONFIGURATION_BYTES = 2 ** 20

export async function compileInto(folder: string, model: Model, flags: CompileFlags): Promise<CompileReport> {
  const compiled = await compileTraining(model, await buildConfiguration(flags))
  await withFileErrors(folder, 'write', () => mkdir(folder, { recursive: true }))
  for (const [name, content] of Object.entries(getOutputFiles(compiled))) {
    const file = path.join(folder, name)
    await withFileErrors(file, 'write', () => writeFile(file, content))
  }
  return compiled.report
}

function getOutputFiles(compiled: CompiledModel): Record<string, Uint8Array | string> {
  return {
    'training-step.onnx': compiled.trainingStep,
    'evaluation.onnx': compiled.evaluation,
    ...(compiled.base && { 'base.bin': compiled.base }),
    ...(compiled.backbone && { 'backbone.onnx': compiled.backbone }),
    ...(compiled.gpuStep && { 'gpu-step.onnx': compiled.gpuStep }),
    'manifest.json': toJson(compiled.manifest),
    'parameters.bin': compiled.initialParameters,
    'report.json': toJson(compiled.report),
  }
}

/** Merges the flags into the configuration file's settings. Flags take precedence. The compiler validates both. */
async function buildConfiguration(flags: CompileFlags): Promise<TrainingConfigurationInput> {
  const { optimizer, batchSize, evaluationBatchSize, frozen, output, memoryLimit, threads } = flags
  const configuration = {
    ...(flags.configuration !== undefined && (await readConfigurationFile(flags.configuration))),
    ...parseLoss(flags),
    ...(optimizer !== undefined && { optimizer: { type: optimizer } }),
    ...(batchSize !== undefined && { batchSize: parsePositiveInteger('--batch-size', batchSize) }),
    ...(evaluationBatchSize !== undefined && {
      evaluationBatchSize: parsePositiveInteger('--evaluation-batch-size', evaluationBatchSize),
    }),
    ...(memoryLimit !== undefined && { memoryLimitBytes: parseBytes('--memory-limit', memoryLimit) }),
    ...(threads !== undefined && { threads: parsePositiveInteger('--threads', threads) }),
    ...(frozen !== undefined && { frozen }),
    ...(output !== undefined && { output }),
  }
  return configuration as TrainingConfigurationInput
}

function parseLoss({ loss, lossOutput: output, labels }: CompileFlags): { loss?: object } {
  if (output === undefined && !labels) return loss === undefined ? {} : { loss: { type: loss } }
  if (loss === 'Model') return { loss: { type: loss, output, labels } }
  throw new ModelError('--loss-output and --labels need --loss Model')
}

function parsePositiveInteger(flag: string, text: string): number {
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

function parseBytes(flag: string, text: string): number {
  const [, count, unit = ''] = /^([1-9][0-9]*)(k|M|G|Ki|Mi|Gi)?$/.exec(text) ?? []
  if (count !== undefined) return Number(count) * (UNITS[unit] ?? 1)
  throw new ModelError(
    `${flag} is ${JSON.stringify(text)}, expected an integer number of bytes with an optional suffix k, M, G, Ki, Mi or Gi`,
  )
}

async function readConfigurationFile(file: string): Promise<object> {
  const text = Buffer.from(await readBounded(file, MAX_CONFIGURATION_BYTES)).toString('utf8')
  const value = tryParseJson(text)
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) return value
  throw new ModelError(`${file} is not a training configuration: expected a JSON object`)
}
