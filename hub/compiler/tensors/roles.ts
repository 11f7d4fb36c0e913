// Decides what a campaign does with each tensor of a container trainer's model.
import { DEFAULT_RUNNING_STATE } from '#federation/trainer/settings.ts'
import type { Tensor } from '#util/safetensors/file.ts'
import { type FloatDtype, isFloatDtype, readFloats } from '#util/safetensors/floats.ts'
import { DTYPE_BYTES } from '#util/safetensors/header.ts'
import { findNonFinite } from '#training/manifest.ts'
import { matchesPattern } from '#training/onnx/framework-names.ts'
import { listExamples } from '#training/onnx/tensor-record.ts'
import type { TensorFile } from './tensor-file.ts'

/** The first two make up the parameter vector. The others are the reasons why a tensor stays constant. */
export type Role = 'trainable' | 'running state' | 'frozen' | 'not a float' | 'empty' | 'not finite'

export interface AssignedTensor extends Tensor {
  readonly role: Role
}

/** Returns the stored tensors in the model's order. A pattern that matches an alias applies to its tensor. */
export function assignRoles(file: TensorFile, runningState: readonly string[]): AssignedTensor[] {
  const matched = file.names.filter((name) => runningState.some((pattern) => matchesPattern(name, pattern)))
  const state = new Set([...file.buffers, ...matched.map((name) => file.tied.get(name) ?? name)])
  const findRole = ({ name, dtype, data }: Tensor): Role => {
    if (file.frozen.has(name)) return 'frozen'
    if (data.length === 0) return 'empty'
    if (!isFloatDtype(dtype)) return 'not a float'
    if (!isFiniteAsFloat32(dtype, data)) return 'not finite'
    return state.has(name) ? 'running state' : 'trainable'
  }
  return file.names
    .flatMap((name) => file.tensors.get(name) ?? [])
    .map((tensor) => ({ ...tensor, role: findRole(tensor) }))
}

const chunk = new Float32Array(2 ** 14)

export function isFiniteAsFloat32(dtype: FloatDtype, data: Uint8Array): boolean {
  const size = DTYPE_BYTES[dtype]
  for (let start = 0; start < data.length; start += chunk.length * size) {
    const part = data.subarray(start, start + chunk.length * size)
    if (findNonFinite(readFloats(dtype, part, chunk.subarray(0, part.length / size))) >= 0) return false
  }
  return true
}

export function isInVector({ role }: AssignedTensor): boolean {
  return role === 'trainable' || role === 'running state'
}

/** PyTorch reads this counter only if a BatchNorm layer has momentum=None. */
export const BATCH_COUNTER = /(^|\.)num_batches_tracked$/

/** Names everything that a campaign guesses, rounds or leaves unchanged without the file or manifest asking for it. */
export function listWarnings(
  file: TensorFile,
  tensors: readonly AssignedTensor[],
  runningState: readonly string[],
): string[] {
  const select = (isIn: (tensor: AssignedTensor) => boolean): string[] =>
    tensors.filter(isIn).map(({ name }) => name)
  const unmatched = runningState.filter(
    (pattern) =>
      !DEFAULT_RUNNING_STATE.includes(pattern) && !file.names.some((name) => matchesPattern(name, pattern)),
  )
  return [
    ...warnOf(
      select(({ role }) => role === 'not finite'),
      'these tensors have values that are not finite in float32, as masks do, so they keep their initial values',
      'if they should be trained, initialize them with finite values',
    ),
    ...warnOf(
      select(
        ({ role, name }) => role === 'not a float' && !file.buffers.has(name) && !BATCH_COUNTER.test(name),
      ),
      'only float16, bfloat16, float32 and float64 tensors are merged, so these keep their initial values',
      'if they should be trained, save them as float32',
    ),
    ...warnOf(
      unmatched,
      'these patterns of trainer.container.runningState match no tensor',
      '"tributary model inspect" lists the names',
    ),
    ...warnOf(
      select((tensor) => isInVector(tensor) && tensor.dtype === 'F64'),
      'these float64 tensors are sent and merged with the precision of float32',
      'save them as float32 if that suffices',
    ),
    ...file.warnings,
    ...(file.ordered ? [] : [describeUnordered(file)]),
  ]
}

function warnOf(names: readonly string[], finding: string, remedy: string): string[] {
  return names.length === 0 ? [] : [`${finding}: ${listExamples(names)}; ${remedy}`]
}

function describeUnordered({ source }: TensorFile): string {
  const writer =
    source === 'onnx' ? 'tributary_fl.torch.export' : 'tributary_fl.save or tributary_fl.torch.save'
  return (
    "the model's file records no order of its tensors, so a trainer must match them by name, not by position as " +
    `Flower's NumPyClient does; ${writer} records the order`
  )
}
