// The learned scales of a file that a user imports. Both functions take a file from `prepareForServing`, and its `data`.
import type { PlannedData } from './data.ts'
import { getDataNeedingSurvey } from './learned-scales.ts'
import { expandScales, readEntries } from './planned-inputs.ts'
import { replaceScales } from './scaled-input.ts'
import { replaceLabelScale } from './scaled-output.ts'
import { awaitsSurvey, readStoredScales } from './stored-scales.ts'

/** One placeholder proves nothing, because a column may really have the mean 0 and no spread. */
export function hasOnlyPlaceholders(model: Uint8Array, data: string): boolean {
  if (getDataNeedingSurvey(data) === undefined) return false
  const planned = JSON.parse(data) as PlannedData
  const waiting = readEntries(model, planned).flatMap((entry) => {
    const stored = readStoredScales(model, entry)
    return expandScales(entry).flatMap(({ learnt }, at) =>
      learnt ? awaitsSurvey(stored.input(at), learnt) : [],
    )
  })
  if (planned.labelScale?.learnt) waiting.push(awaitsSurvey(readStoredScales(model).label, { scale: true }))
  return waiting.every(Boolean)
}

/** Copies the scales that `from` has learned. Trees take raw values, so they have none to give. */
export function withScalesOf(from: Uint8Array, model: Uint8Array, data: string): Uint8Array {
  const planned = JSON.parse(data) as PlannedData
  let scaled = model
  for (const entry of readEntries(model, planned)) {
    if (!entry.columns?.some(({ learnt }) => learnt)) continue
    const stored = readStoredScales(from, entry)
    // Half of the scales would hide that the others are missing.
    if (!stored.input(0)) return model
    const scales = expandScales(entry).map((scale, at) => stored.input(at) ?? scale)
    scaled = replaceScales(scaled, scales, entry)
  }
  const { label } = readStoredScales(from)
  return planned.labelScale?.learnt && label ? replaceLabelScale(scaled, label) : scaled
}
