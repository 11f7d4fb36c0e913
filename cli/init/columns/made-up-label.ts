// Proposes manifests for a yes/no label that the table does not show: it comes from a log, or did not occur while init
// listened. Cells that depend on no input stand in for it.
import type { Cells, ColumnTable } from '#data-readers/cells/table.ts'
import { extendCampaign, type Proposal } from '../proposal.ts'
import type { Request } from '../settings.ts'
import type { Tables } from './propose.ts'
import { NO_COLUMN } from './target.ts'

const RARE_SHARE = 0.05
const ROWS = 1000

/** The classes are 0 and 1. The cells replace those of `--label`. */
export function withMadeUpLabel(
  data: Tables,
  request: Request,
  propose: (tables: Tables, request: Request) => Proposal,
): Proposal {
  const { label = NO_COLUMN } = request
  const add = (table: ColumnTable): ColumnTable => {
    const length = Math.max(0, ...[...table.columns.values()].map(({ first }) => first.length))
    const cells: Cells = {
      first: Array.from({ length }, (_, row) => String(Number((row * Math.SQRT2) % 1 < RARE_SHARE))),
      counts: new Map([
        ['0', ROWS * (1 - RARE_SHARE)],
        ['1', ROWS * RARE_SHARE],
      ]),
    }
    return { ...table, columns: new Map([...table.columns, [label, cells]]) }
  }
  const nodes = new Map([...data.nodes].map(([node, table]) => [node, add(table)]))
  const proposal = propose(
    { ...data, nodes, test: data.test && add(data.test) },
    { ...request, label, task: 'classification' },
  )
  const comments = { 'training.classWeights': 'The second class is assumed to be rare.' }
  return extendCampaign(proposal, { fields: {}, comments })
}
