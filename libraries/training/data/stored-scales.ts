/* Reads the scales that a file already has, so that a published version can be the source of an EdgeModel. */
import { tryCall } from '#util/attempt.ts'
import {
  CENTERS,
  getScaleName,
  LABEL_CENTERS,
  LABEL_WIDTHS,
  SUBSTITUTES,
  WIDTHS,
} from '../onnx/proto/scale-names.ts'
import { elementCount } from '../manifest.ts'
import { type Model, readModel } from '../onnx/read.ts'
import { type DataDescription, type DescribedInput, descriptionIn } from './data-description.ts'
import { type InputTarget, selectSampleInputs } from './input-target.ts'
import { listInputs } from './inputs.ts'
import type { LearnedFields } from './planned-inputs.ts'
import type { Scale } from './scaled-input.ts'

/** The fields that `learnt` names are placeholders. */
type PlannedScale = Scale & { readonly learnt?: LearnedFields | undefined }

export interface StoredScales {
  /** Returns the scale of one of the target's values, or undefined if none of them is scaled. */
  input(index: number): Scale | undefined
  readonly label: Scale | undefined
}

/** Returns no values if the model lacks the constant. */
export function readConstant({ nodes, initializers }: Model, name: string): ArrayLike<number | bigint> {
  const value = nodes.find(({ outputs }) => outputs[0] === name)?.attributes['value']
  return (value?.kind === 'tensor' ? value.value : initializers.get(name))?.data ?? []
}

export function readStoredScales(bytes: Uint8Array, target: InputTarget = {}): StoredScales {
  const model = readModel(bytes)
  const read = (name: string) => readConstant(model, name)
  let end = 0
  const parts = selectSampleInputs(model.inputs, target).map(({ name, shape }) => {
    const readOwn = (base: string) => read(getScaleName(base, name, model.inputs.length))
    const start = end
    const centers = readOwn(CENTERS)
    end += centers.length || elementCount(shape)
    return { start, end, centers, widths: readOwn(WIDTHS), substitutes: readOwn(SUBSTITUTES) }
  })
  const isScaled = parts.some(({ centers }) => centers.length > 0)
  return {
    input(index) {
      const part = parts.find((each) => index < each.end)
      if (!part || !isScaled) return undefined
      const at = index - part.start
      return toScale(part.centers[at] ?? 0, part.widths[at] ?? 1, part.substitutes[at])
    },
    label: toScale(read(LABEL_CENTERS)[0], read(LABEL_WIDTHS)[0], undefined),
  }
}

type Stored = number | bigint | undefined

function toScale(center: Stored, width: Stored, substitute: Stored): Scale | undefined {
  if (center === undefined || width === undefined) return undefined
  const imputes = !Number.isNaN(Number(substitute))
  return { center: Number(center), width: Number(width), ...(imputes && { substitute: Number(substitute) }) }
}

/** Whether the file has the declared numbers. Any number satisfies a field that a survey would learn. */
export function satisfies(stored: Scale | undefined, planned: PlannedScale): boolean {
  if (!stored) return false
  const { scale = false, substitute = false } = planned.learnt ?? {}
  const isSame = (field: keyof Scale): boolean => {
    const value = planned[field]
    return stored[field] === (value === undefined ? undefined : Math.fround(value))
  }
  const hasScale = scale || (isSame('center') && isSame('width'))
  return hasScale && (substitute ? stored.substitute !== undefined : isSame('substitute'))
}

/** Whether the file still has the placeholders for `learnt`. Weights that were trained with a scale must keep it. */
export function awaitsSurvey(stored: Scale | undefined, learnt: LearnedFields | undefined): boolean {
  if (!stored || !learnt) return false
  const isIdentity = stored.center === 0 && stored.width === 1
  return (!learnt.scale || isIdentity) && (!learnt.substitute || stored.substitute === 0)
}

type Layout = Pick<DescribedInput, 'columns' | 'window'> & InputTarget

/** Whether the file describes the same columns, categories and windows, and has an anomaly score if one is wanted. */
export function hasSameLayout(model: Uint8Array, planned: readonly Layout[], wantsScore = false): boolean {
  const stored = findDescription(model)
  if (!stored || (wantsScore && !stored.anomaly)) return false
  return describeLayouts(listInputs(stored)) === describeLayouts(planned)
}

/** Later steps explain why a file cannot be read. */
function findDescription(model: Uint8Array): DataDescription | undefined {
  return tryCall(() => descriptionIn(model))
}

/** The order of entries does not matter, and a single one is stored without its name. */
function describeLayouts(entries: readonly Layout[]): string {
  return entries
    .filter(({ columns }) => columns)
    .map((entry) => `${entries.length > 1 ? JSON.stringify(entry.name) : ''}${describeLayout(entry)}`)
    .sort()
    .join()
}

function describeLayout({ columns = [], window }: Layout): string {
  const layout = columns.map(({ name, size, categories, optional }) => [
    name,
    size,
    categories,
    categories && optional,
  ])
  return JSON.stringify([layout, window?.rows, window?.order])
}
