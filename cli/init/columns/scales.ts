// Measures the columns coarsely, for a campaign that takes no statistics from its nodes.
import { quote } from '#data-readers/table/diagnosis.ts'
import { EMPTY, getDeviation, type Moments, pool } from '#federation/coordinator/summary/moments.ts'
import { type Decision, explain, set } from '../decisions.ts'
import type { Draft, FixedScale } from '../proposal.ts'
import type { Profile } from './profile.ts'

/** A scale's center is rounded to a multiple of this fraction of the scale's width. */
const CENTER_STEP = 0.1
export const STANDARD_REASON = 'Standard scales a number by its mean and deviation over all nodes.'
const FIXED_REASON = 'Fixed scales a number by its rounded mean and deviation, so the nodes need no survey.'

export const poolNodes = ({ measure }: Profile, nodes: number): Moments =>
  measure().slice(0, nodes).reduce(pool, EMPTY)

/** Rounds the mean and deviation coarsely, so that the scale in the manifest reveals no single value. */
export function toFixedScale(moments: Moments, centerStep = CENTER_STEP): FixedScale {
  const width = Number((getDeviation(moments) || Math.abs(moments.mean) || 1).toPrecision(1))
  const step = centerStep * width
  return { center: Number((Math.round(moments.mean / step) * step).toPrecision(12)), width }
}

/** Returns a fixed scale for each numeric column. It skips arrays, because only their first element was read. */
export function measureScales(columns: readonly Profile[], nodes: number): Map<string, FixedScale> {
  const measured = columns.filter(({ isNumeric, size }) => isNumeric && size === undefined)
  return new Map(measured.map((column) => [column.name, toFixedScale(poolNodes(column, nodes))]))
}

/** Replaces each Standard scale and each imputed mean by the proposal's `scales`, so that the model needs no survey. */
export function fixScales({ model: { inputs = [], outputs = [] }, scales, comments }: Draft): Decision[] {
  const find = (name = ''): FixedScale => {
    const found = scales?.get(name)
    if (found) return found
    throw new Error(
      `column ${quote(name)} needs a fixed scale, which init cannot find; leave it out with --ignore`,
    )
  }
  const decisions = comments.has('model.inputs') ? [explain('model.inputs', FIXED_REASON)] : []
  for (const [at, { columns = [] }] of inputs.entries())
    for (const [place, { name, scale, missing }] of columns.entries()) {
      const path = `model.inputs.${at}.columns.${place}` as const
      if (scale?.type === 'Standard')
        decisions.push(set(`${path}.scale`, { type: 'Fixed', fixed: find(name) }))
      if (missing?.type !== 'Mean') continue
      const value = scale?.fixed?.center ?? find(name).center
      decisions.push(set(`${path}.missing`, { type: 'Fixed', fixed: { value } }))
    }
  for (const [at, { column, scale }] of outputs.entries())
    if (scale?.type === 'Standard')
      decisions.push(set(`model.outputs.${at}.scale`, { type: 'Fixed', fixed: find(column) }))
  return decisions
}
