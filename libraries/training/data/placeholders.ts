// Names the numbers of a model that a survey would replace. The file does not say which of them its EdgeModel wants
// learned, and the EdgeModel does not say what a file holds, so a collector compares the two lists.
import type { DataDescription } from './data-description.ts'
import { listInputs } from './inputs.ts'
import { expandScales } from './planned-inputs.ts'
import type { Scale } from './scaled-input.ts'
import { readStoredScales } from './stored-scales.ts'

const LABEL = 'label'
/** A survey writes all numbers at once, so a few show whether it has run. */
const MAX_LEARNED = 32

const isIdentity = (scale: Scale | undefined): boolean => scale?.center === 0 && scale.width === 1

/** Lists the scales that change nothing, and the imputed values that are 0. */
export function listPlaceholders(model: Uint8Array, description: DataDescription): string[] {
  const ofInputs = listInputs(description).flatMap((entry) => {
    if (!entry.columns) return []
    const stored = readStoredScales(model, entry)
    return expandScales(entry).flatMap(({ name }, index) => [
      ...(isIdentity(stored.input(index)) ? [`scale:${name}`] : []),
      ...(stored.input(index)?.substitute === 0 ? [`mean:${name}`] : []),
    ])
  })
  return [...new Set(ofInputs), ...(isIdentity(readStoredScales(model).label) ? [LABEL] : [])]
}

/** Lists what a survey must learn, with the names of `listPlaceholders`. */
export function listLearned(
  columns: readonly { readonly name: string; readonly part: 'scale' | 'mean' }[],
  hasLabel: boolean,
): string[] {
  return [...(hasLabel ? [LABEL] : []), ...columns.map(({ name, part }) => `${part}:${name}`)].slice(
    0,
    MAX_LEARNED,
  )
}
