/*
 * Prepares a model for an image or audio input: fixes the sizes that the file leaves open, and prepends the nodes of
 * torchvision's ToTensor and Normalize. A published version has those nodes already and never gets them twice.
 */
import { toBinary } from '@bufbuild/protobuf'
import { type ModelProto, ModelProtoSchema } from 'onnx-buf'

import { ModelError } from '../errors.ts'
import { floatTensor, quote, type ValueInfo, operator } from '../graph/graph.ts'
import { findBatchAxes } from '../onnx/batch-axis.ts'
import { PIXEL_DIVISOR, PIXEL_MEANS, PIXEL_STDS } from '../onnx/proto/scale-names.ts'
import { decodeModel, type Model, readModel } from '../onnx/read.ts'
import { parseDescription } from './data-description.ts'
import { formatEntry, formatInputs, type InputTarget, selectInputs } from './input-target.ts'
import { listInputs, mergeInputs } from './inputs.ts'
import {
  type ImageDescription,
  type ImageSettings,
  type Located,
  type MediaDescription,
  type MediaSettings,
  resolveMedia,
} from './media.ts'
import { constant, findInput, insertPreprocessing } from './preprocessing.ts'
import { readConstant } from './stored-scales.ts'

const NORMALIZATION = ['divideBy', 'mean', 'std'] as const
export type Normalization = Record<(typeof NORMALIZATION)[number], readonly number[]>

/**
 * @param extend adds nodes to the model once its input has a fixed size. Those that read the input get it normalized.
 */
export function withMediaInput(
  bytes: Uint8Array,
  settings: MediaSettings & InputTarget & { readonly reconstruct?: boolean },
  extend: (sized: Uint8Array) => Uint8Array,
): { model: Uint8Array; media: MediaDescription } {
  const path = `${formatEntry(settings)}.${settings.image ? 'image' : 'audio'}`
  const { input, stored, description } = inspect(bytes, { ...settings, path })
  const media = resolveMedia(settings, input.shape)
  checkType(input, { ...settings, path })
  if (stored && settings.reconstruct && !description?.anomaly)
    throw new ModelError("reconstruct: the model's input is already normalized; start from the exported file")
  const shape = getSampleShape(media, input)
  const sized = shape.every((size, axis) => size === input.shape[axis + 1])
    ? bytes
    : editModel(bytes, (model) => {
        setSampleShape(model, input.name, shape)
      })
  const model = extend(sized)
  const { image } = media
  if (!image || !settings.image || input.type !== 'float32') return { model, media }
  const located = { ...settings.image, path }
  const declared = toNormalization(located, image)
  if (!stored) return { model: withNormalization(model, input, image, declared), media }
  assertSameBitDepth({ ...image, path }, mergeInputs(listInputs(description)).image)
  assertSameNormalization(located, declared, stored)
  return { model, media }
}

/** Returns no weights, so that they can be freed. */
function inspect(bytes: Uint8Array, target: Located<InputTarget>) {
  const model = readModel(bytes)
  const { inputs } = model
  const [input, other] = selectInputs(inputs, target)
  if (!input || other)
    throw new ModelError(
      `the model has ${inputs.length} inputs; ${target.path} requires exactly one, or an entry with its name for each of ${formatInputs(inputs)}`,
    )
  if (findBatchAxes(inputs)[inputs.indexOf(input)] !== 0)
    throw new ModelError(`${target.path}: export input ${quote(input.name)} with the batch first`)
  return { input, stored: readNormalization(model), description: parseDescription(model.dataDescription) }
}

function checkType({ name, type }: ValueInfo, { image, path }: Located<MediaSettings>): void {
  if (type === 'float32') return
  const has = `input ${quote(name)} has type ${type}`
  if (!image) throw new ModelError(`${path}: ${has}; expected float32`)
  if (type !== 'uint8') throw new ModelError(`${path}: ${has}; expected float32 or uint8`)
  const field = image.bitDepth === 16 ? 'bitDepth' : NORMALIZATION.find((key) => image[key] !== undefined)
  if (field)
    throw new ModelError(`${path}.${field}: ${has} and takes 8-bit pixels as they are; remove ${field}`)
}

function getSampleShape({ image, audio }: MediaDescription, { shape }: ValueInfo): number[] {
  if (!image) return shape.slice(1).map((size) => (size === 1 ? 1 : (audio?.samples ?? 0)))
  const { height, width, channels, layout } = image
  if (shape.length === 3) return [height, width]
  return layout === 'ChannelsFirst' ? [channels, height, width] : [height, width, channels]
}

function setSampleShape({ graph }: ModelProto, input: string, shape: readonly number[]): void {
  const type = graph && findInput(graph, input)?.type?.value
  if (type?.case !== 'tensorType') throw new Error('unreachable: the input was read as a tensor')
  type.value.shape?.dim.slice(1).forEach((dim, axis) => {
    dim.value = { case: 'dimValue', value: BigInt(shape[axis] ?? 0) }
  })
}

function editModel(bytes: Uint8Array, edit: (model: ModelProto) => void): Uint8Array {
  const model = decodeModel(bytes)
  edit(model)
  return toBinary(ModelProtoSchema, model)
}

function toNormalization(
  settings: Located<ImageSettings>,
  { channels, bitDepth }: ImageDescription,
): Normalization {
  const { divideBy = 2 ** bitDepth - 1, mean = [0], std = [1], path } = settings
  for (const [field, { length }] of Object.entries({ mean, std })) {
    if (length !== 1 && length !== channels) {
      const takes = channels === 1 ? 'grayscale; give one' : '3 channels; give 1 or 3'
      throw new ModelError(`${path}.${field} has ${length} values, but the model takes ${takes}`)
    }
  }
  return { divideBy: [divideBy], mean, std }
}

/** The division is added even if it is by 1, because it marks the model as normalized. */
function withNormalization(
  bytes: Uint8Array,
  { name, shape }: ValueInfo,
  { layout }: ImageDescription,
  { divideBy, mean, std }: Normalization,
): Uint8Array {
  const steps = [
    { op: 'Div', operand: PIXEL_DIVISOR, values: divideBy },
    ...(mean.some((value) => value !== 0) ? [{ op: 'Sub', operand: PIXEL_MEANS, values: mean }] : []),
    ...(std.some((value) => value !== 1) ? [{ op: 'Div', operand: PIXEL_STDS, values: std }] : []),
  ]
  const channelAxis = layout === 'ChannelsFirst' ? 1 : 3
  const getValueName = (step: number): string => (step === 0 ? name : `tributary.pixels_${step}`)
  const nodes = steps.flatMap(({ op, operand, values }, step) => {
    const dims = values.length === 1 ? [] : shape.map((_, axis) => (axis === channelAxis ? values.length : 1))
    return [
      constant(operand, floatTensor([...values], dims)),
      operator(op, [getValueName(step), operand], getValueName(step + 1)),
    ]
  })
  return editModel(bytes, (model) => {
    insertPreprocessing(name, model, getValueName(steps.length), nodes)
  })
}

export function readNormalization(model: Model): Normalization | undefined {
  const read = (name: string, absent: number[]): number[] => {
    const values = Array.from(readConstant(model, name), Number)
    return values.length > 0 ? values : absent
  }
  const divideBy = read(PIXEL_DIVISOR, [])
  return divideBy.length > 0
    ? { divideBy, mean: read(PIXEL_MEANS, [0]), std: read(PIXEL_STDS, [1]) }
    : undefined
}

function assertSameBitDepth(
  { bitDepth, path }: Located<ImageDescription>,
  stored: ImageDescription | undefined,
): void {
  if (stored && stored.bitDepth !== bitDepth)
    throw new ModelError(
      `${path}.bitDepth is ${bitDepth}, but the model was trained with ${stored.bitDepth}; set that`,
    )
}

/** A field that is not declared keeps the model's value. */
function assertSameNormalization(
  settings: Located<ImageSettings>,
  declared: Normalization,
  stored: Normalization,
): void {
  const expand = (values: readonly number[]): string =>
    [0, 1, 2].map((channel) => Math.fround(values[channel % values.length] ?? 0)).join()
  const field = NORMALIZATION.find(
    (key) => settings[key] !== undefined && expand(declared[key]) !== expand(stored[key]),
  )
  if (!field) return
  const values = stored[field].map((value) => Number(value.toPrecision(7))).join(', ')
  throw new ModelError(
    `${settings.path}.${field} is ${declared[field].join(', ')}, but the model's input is already normalized with ${values}; ` +
      `declare that, or remove ${field}`,
  )
}
