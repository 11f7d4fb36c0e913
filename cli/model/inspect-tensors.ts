/* Lists a model's tensors as a container trainer gets them, with the default runningState. */
import { DEFAULT_RUNNING_STATE } from '#federation/trainer/settings.ts'
import { countElements, explainUntrainable } from '#hub/compiler/tensors/describe.ts'
import { readTensorFile } from '#hub/compiler/tensors/read.ts'
import { assignRoles, isInVector, listWarnings, type Role } from '#hub/compiler/tensors/roles.ts'
import type { TensorFile } from '#hub/compiler/tensors/tensor-file.ts'
import type { TensorInfo } from '#util/safetensors/header.ts'
import { ModelError } from '#training/errors.ts'
import { escapeName, formatHints, formatTable, joinLines } from './format.ts'
import type { InspectOptions, ParameterRole } from './inspect.ts'

export interface TensorInspection {
  format: TensorFile['source']
  trainable: boolean
  problems: string[]
  /** Whether the file records the order of `tensors`. */
  ordered: boolean
  /** A tied tensor has the type, shape and role of the tensor that stores it. */
  tensors: (TensorInfo & { role: Role; tiedTo?: string })[]
  /** Tied tensors count once. */
  elements: Record<ParameterRole, number>
  hints: string[]
}

/** Throws ModelError if a trainer's tensors cannot be written into the file by name. */
export function inspectTensors(bytes: Uint8Array, options: InspectOptions): TensorInspection {
  if (
    [options.frozen, options.output, options.lossOutput, options.labels].some((value) => value !== undefined)
  ) {
    throw new ModelError(
      '--frozen, --output, --loss-output and --labels are for the built-in engine; a container trainer decides these itself',
    )
  }
  const file = readTensorFile(bytes)
  const stored = assignRoles(file, DEFAULT_RUNNING_STATE)
  const byName = new Map(stored.map((tensor) => [tensor.name, tensor]))
  const problem = explainUntrainable(stored)
  return {
    format: file.source,
    trainable: problem === undefined,
    problems: problem === undefined ? [] : [problem],
    ordered: file.ordered,
    tensors: file.names.flatMap((name) => {
      const tiedTo = file.tied.get(name)
      const found = byName.get(tiedTo ?? name)
      if (!found) return []
      return [{ name, dtype: found.dtype, shape: found.shape, role: found.role, ...(tiedTo && { tiedTo }) }]
    }),
    elements: {
      learns: countElements(stored.filter(({ role }) => role === 'trainable')),
      state: countElements(stored.filter(({ role }) => role === 'running state')),
      constant: countElements(stored.filter((tensor) => !isInVector(tensor))),
    },
    hints: listWarnings(file, stored, DEFAULT_RUNNING_STATE),
  }
}

const ROLES: Readonly<Record<Role, string>> = {
  trainable: 'learns',
  'running state': 'state',
  frozen: 'constant (frozen)',
  'not a float': 'constant',
  empty: 'constant',
  'not finite': 'constant (not finite)',
}

export function formatTensors({
  format,
  ordered,
  tensors,
  elements,
  hints,
  problems,
}: TensorInspection): string {
  return joinLines([
    `${format === 'onnx' ? 'ONNX' : format}, tensors ${ordered ? "in the model's order" : 'sorted by name'}`,
    '',
    ...formatTable([
      ['tensor', 'type', 'shape', 'elements', ''],
      ...tensors.map(({ name, dtype, shape, role, tiedTo }) => [
        escapeName(name),
        dtype,
        `[${shape.join(', ')}]`,
        String(countElements([{ shape }])),
        tiedTo === undefined ? ROLES[role] : `tied to ${escapeName(tiedTo)}`,
      ]),
    ]),
    '',
    `elements: ${elements.learns} trainable, ${elements.state} running state, ${elements.constant} constant`,
    ...formatHints(hints),
    ...(problems.length === 0
      ? ['can be trained with trainer.type: Container']
      : ['cannot be trained:', ...problems.map((text) => `  - ${text}`)]),
  ])
}
