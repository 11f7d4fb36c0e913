// Chooses between CPU and GPU by running a few training steps on each, using the node's first batch. Drivers have bugs,
// so the GPU is used only if its losses match the CPU's. Only timings and operator names leave the node.
import type { AcceleratorUse } from '#federation/wire/reports/accelerator.ts'
import { TrainingDiverged } from '#training/errors.ts'
import type { LocalTrainer, TrainRequest, TrainingManifest } from '#training/index.ts'
import { selectSource, toSource } from '#training/runtime/sample-source.ts'
import { findGpuProblem } from '#training/runtime/gpu/provider.ts'
import { sequentialIndices } from '#training/runtime/samples.ts'

import { redactGraphError } from '#util/redact-errors.ts'
import { TrainingFailure } from '#federation/wire/training-failures.ts'

export type TrialStart = Pick<TrainRequest, 'parameters' | 'samples' | 'learningRate' | 'signal'>

export interface Trial {
  readonly losses: readonly number[]
  /** The loss from the evaluation graph, which uses different operators than the training step. */
  readonly evaluated: number
  readonly stepMs: number
  readonly operatorsOnCpu: readonly string[]
}

/** The first step compiles the GPU's shaders and is not timed. */
const STEPS = 4
/** `ofLoss` is relative to the initial loss. `ofChange` is relative to the change in loss during the trial. */
const TOLERANCE = { ofLoss: 1e-3, ofChange: 0.05 }

export async function runTrial(trainer: LocalTrainer, start: TrialStart): Promise<Trial> {
  const { batchSize, constants, trainableCount } = trainer.manifest
  const firstBatch = sequentialIndices(Math.min(start.samples.count, batchSize))
  const createVector = (role: string): Float32Array =>
    role === 'reference' ? start.parameters.subarray(0, trainableCount) : new Float32Array(trainableCount)
  const roles = new Set(constants.map(({ role }) => role))
  const ends: number[] = []
  const { epochLosses, initialLoss = NaN } = await trainer.trainEpochs({
    ...start,
    samples: selectSource(toSource(start.samples), firstBatch),
    measureInitialLoss: true,
    constants: Object.fromEntries([...roles].map((role) => [role, createVector(role)])),
    epochs: STEPS,
    seed: 0,
    onProgress: () => ends.push(performance.now()),
  })
  const stepMs = Math.min(...ends.slice(1).map((end, index) => end - (ends[index] ?? 0)))
  return { losses: epochLosses, evaluated: initialLoss, stepMs, operatorsOnCpu: trainer.operatorsOnCpu }
}

type DeviceRequest = Pick<TrainingManifest, 'shards' | 'uniforms'> & {
  readonly gpu?: { device: 'GPU' | 'Auto' } | undefined
}

export async function probeDevices(
  request: DeviceRequest,
  signal: AbortSignal | undefined,
  trial: (device: AcceleratorUse['device']) => Promise<Trial>,
): Promise<AcceleratorUse> {
  const gpuProblem = await findGpuProblem()
  if (gpuProblem !== undefined) return fallBackToCpu(request, 'NoGpu', gpuProblem)
  const cpu = await trial('CPU')
  const gpu = await trial('GPU').catch(describeGpuFailure)
  signal?.throwIfAborted()
  return typeof gpu === 'string'
    ? fallBackToCpu(request, 'GpuFailed', gpu)
    : chooseDevice(request, { cpu, gpu })
}

export function chooseDevice(
  request: DeviceRequest,
  { cpu, gpu }: Record<'cpu' | 'gpu', Trial>,
): AcceleratorUse {
  if (!hasMatchingLosses(request, cpu, gpu))
    return fallBackToCpu(
      request,
      'GpuFailed',
      'the losses on the GPU differ from those on the CPU: try another driver',
    )
  const fallback =
    gpu.operatorsOnCpu.length > 0
      ? `; operators that fall back to the CPU: ${gpu.operatorsOnCpu.join(', ')}`
      : ''
  const message = `a step takes ${gpu.stepMs.toFixed(1)} ms on the GPU and ${cpu.stepMs.toFixed(1)} ms on the CPU${fallback}`
  if (request.gpu?.device === 'GPU') return { device: 'GPU', reason: 'Requested', message }
  return { device: gpu.stepMs < cpu.stepMs ? 'GPU' : 'CPU', reason: 'Faster', message }
}

/** Falls back to the CPU if `training.device` is Auto. Throws if `training.device` is GPU. */
export function fallBackToCpu(
  { gpu }: DeviceRequest,
  reason: 'NoGpu' | 'GpuFailed',
  message: string,
): AcceleratorUse {
  if (gpu?.device === 'Auto') return { device: 'CPU', reason, message }
  throw new TrainingFailure(
    'GpuUnusable',
    `training.device is GPU, but ${message}; set it to Auto to fall back to the CPU`,
  )
}

function describeGpuFailure(error: unknown): string {
  const cause = error instanceof TrainingDiverged ? 'its loss is not finite' : redactGraphError(error)
  return `the GPU fails with this model: ${cause.slice(0, 300)}`
}

/** For graphs that use randomness, skips the evaluation loss. If they are also sharded, skips all losses. */
function hasMatchingLosses({ shards, uniforms }: DeviceRequest, cpu: Trial, gpu: Trial): boolean {
  if (uniforms.length > 0) return shards > 1 || isWithinTolerance(cpu.losses, gpu.losses)
  return isWithinTolerance(cpu.losses, gpu.losses) && isWithinTolerance([cpu.evaluated], [gpu.evaluated])
}

function isWithinTolerance(expected: readonly number[], found: readonly number[]): boolean {
  const [first = 0] = expected
  const change = Math.max(...expected) - Math.min(...expected)
  const allowed = TOLERANCE.ofLoss * Math.max(Math.abs(first), 0.01) + TOLERANCE.ofChange * change
  return expected.every((loss, step) => Math.abs(loss - (found[step] ?? NaN)) <= allowed)
}
