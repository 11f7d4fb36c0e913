// Adapts a proposal to the built-in model.
import { sum, sumBy } from '#util/sum.ts'
import type { Proposal } from '../proposal.ts'
import { toNumber } from '../columns/profile.ts'
import type { ColumnTable } from '#data-readers/cells/table.ts'

export function describeBuiltIn(proposal: Proposal, tables: Iterable<ColumnTable>): Proposal {
  const { fields, comments } = proposal.model
  const outputs = fields.outputs?.map(
    (output) => ({ ...output, holds: output.classes ? 'Logits' : 'Values' }) as const,
  )
  return shareLabelScale({ ...proposal, model: { fields: { ...fields, outputs }, comments } }, tables)
}

/**
 * Gives a forecast's label one scale as an input and as an output. Two Standard scales would cover slightly different
 * rows, and the built-in model could then not start from "no change". The numbers are coarse, so they reveal no cell.
 */
function shareLabelScale(proposal: Proposal, tables: Iterable<ColumnTable>): Proposal {
  const { inputs: [input] = [], outputs: [output] = [] } = proposal.model.fields
  const name = output?.column
  if (proposal.task !== 'forecast' || !input || !output?.scale || name === undefined) return proposal
  const missing = new Set(proposal.dataset.fields.missing)
  const cells = [...tables].flatMap(({ columns }) => columns.get(name)?.first ?? [])
  const values = cells.map((cell) => (missing.has(cell) ? NaN : toNumber(cell))).filter(Number.isFinite)
  const mean = sum(values) / values.length
  const width = Number(
    Math.sqrt(sumBy(values, (value) => (value - mean) ** 2) / values.length).toPrecision(1),
  )
  if (!(width > 0)) return proposal
  const center = Number((Math.round(mean / width) * width).toPrecision(12))
  const scale = { type: 'Fixed' as const, fixed: { center, width } }
  const columns = input.columns?.map((column) => (column.name === name ? { ...column, scale } : column))
  const fields = { inputs: [{ ...input, columns }], outputs: [{ ...output, scale }] }
  const comment = 'The model adds a change to the last input, so the input needs the same scale.'
  return {
    ...proposal,
    model: { fields, comments: { ...proposal.model.comments, 'outputs.0.scale': comment } },
  }
}
