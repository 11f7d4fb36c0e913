// Lists why the clients of one model file could not use another. Each difference describes the new file first. Pure.
import { truncate } from '#util/text/shorten.ts'
import type { DataDescription } from '#training/data/data-description.ts'
import { formatPort, type SourceDescription } from '#training/tflite/quantized/record.ts'
import type { Signature, TensorSignature } from './signature.ts'

type Role = 'input' | 'output' | 'tensor'

/** The parts of the description that requests and responses depend on. Thresholds belong to the weights. */
const DESCRIBED = ['inputs', 'columns', 'window', 'image', 'audio', 'classes', 'steps'] as const
const MAX_VALUE_LENGTH = 120

export function listDifferences(current: Signature, next: Signature): string[] {
  if (current.format === 'safetensors' && next.format === 'safetensors')
    return compareTensors('tensor', current.tensors, next.tensors)
  if (current.format !== 'ONNX' || next.format !== 'ONNX')
    return [`the format is ${next.format} instead of ${current.format}`]
  const outputs = compareTensors('output', current.outputs, next.outputs)
  return [
    ...compareTensors('input', current.inputs, next.inputs),
    ...(outputs.length > 0 ? outputs : compareOrder(current.outputs, next.outputs)),
    ...compareDescriptions(current.description, next.description),
  ]
}

/** This is only a warning, because firmware may read the types and scales from the file. */
export function describeOtherForm(current: Signature, next: Signature): string | undefined {
  const [before, after] = [current, next].map((signature) =>
    signature.format === 'ONNX' ? signature.form : undefined,
  )
  const changes = before && after ? comparePorts(before, after) : []
  if (before?.kind !== after?.kind)
    changes.unshift(`the file is ${describeKind(after)}, and was ${describeKind(before)}`)
  return changes.length > 0 ? `devices may need other firmware, because ${changes.join('; ')}` : undefined
}

function describeKind(form: SourceDescription | undefined): string {
  return form?.kind ?? 'float32, with the scales of spec.inputs built in'
}

function comparePorts(before: SourceDescription, after: SourceDescription): string[] {
  const known = new Map([...before.inputs, ...before.outputs].map((port) => [port.name, formatPort(port)]))
  return [...after.inputs, ...after.outputs]
    .filter((port) => known.get(port.name) !== formatPort(port))
    .map((port) => `${format(port.name)} is ${formatPort(port)}, and was ${known.get(port.name)}`)
}

function compareTensors(
  role: Role,
  current: readonly TensorSignature[],
  next: readonly TensorSignature[],
): string[] {
  const byName = new Map(next.map((tensor) => [tensor.name, tensor]))
  const known = new Set(current.map(({ name }) => name))
  const changed = current.flatMap((before) => {
    const after = byName.get(before.name)
    const label = `${role} ${format(before.name)}`
    if (!after) return `${label} is missing`
    const isSameType = after.type === undefined || before.type === undefined || after.type === before.type
    const fits = isSameType && fitsShape(role, before.shape, after.shape)
    return fits ? [] : `${label} is ${formatType(after)} instead of ${formatType(before)}`
  })
  const added = next.filter(({ name }) => !known.has(name))
  return [...changed, ...added.map(({ name }) => `${role} ${format(name)} is new`)]
}

/** An input may accept more than before, but not less. Exporters differ in which output sizes they leave open. */
function fitsShape(role: Role, before: TensorSignature['shape'], after: TensorSignature['shape']): boolean {
  if (!after) return true
  if (!before) return role === 'output'
  const fits = (size: number, axis: number): boolean =>
    size === before[axis] || size < 0 || (role === 'output' && (before[axis] ?? 0) < 0)
  return after.length === before.length && after.every(fits)
}

/** Classes and gates refer to the first output. */
function compareOrder(current: readonly TensorSignature[], next: readonly TensorSignature[]): string[] {
  const [before, after] = [current, next].map((outputs) => outputs.map(({ name }) => name))
  return JSON.stringify(before) === JSON.stringify(after)
    ? []
    : [`the outputs are in the order ${format(after)} instead of ${format(before)}`]
}

/** No client can depend on a part that the current version does not have. */
function compareDescriptions(current: DataDescription, next: DataDescription): string[] {
  return DESCRIBED.flatMap((part) => {
    const before = current[part]
    const after = next[part]
    if (before === undefined || JSON.stringify(before) === JSON.stringify(after)) return []
    if (!Array.isArray(before) || !Array.isArray(after))
      return `${part} is ${format(after)} instead of ${format(before)}`
    const index = before.findIndex((each, at) => JSON.stringify(each) !== JSON.stringify(after[at]))
    const at = index < 0 ? before.length : index
    return `${part}[${at}] is ${format(after[at])} instead of ${format(before[at])}`
  })
}

function formatType({ type = 'a tensor', shape }: TensorSignature): string {
  const sizes = shape?.map((size) => (size < 0 ? 'any' : size))
  return sizes ? `${type} ${shorten(`[${sizes.join(', ')}]`)}` : `${type} of any shape`
}

function format(value: unknown): string {
  return value === undefined ? 'absent' : shorten(JSON.stringify(value))
}

function shorten(text: string): string {
  return truncate(text, MAX_VALUE_LENGTH, { keep: MAX_VALUE_LENGTH, ellipsis: '...' })
}
