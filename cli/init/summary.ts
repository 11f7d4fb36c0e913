// Renders a proposal for the terminal.
import { join } from 'node:path'
import { MANIFESTS_DIR } from '#local/folder/manifests.ts'
import { formatList } from '#util/text/shorten.ts'
import { formatRemarks } from './decisions.ts'
import type { InitFlags } from './flags.ts'
import type { Draft } from './proposal.ts'
import { formatRoles } from './roles.ts'

export function summarize(folder: string, proposal: Draft, flags: InitFlags): string[] {
  const { task, rows, model, decisions } = proposal
  const [{ column, classes } = {}] = model.outputs ?? []
  const inputs = (model.inputs ?? []).flatMap(
    ({ columns, image }) => columns?.map(({ name }) => name) ?? (image ? 'images' : 'audio'),
  )
  const { groupBy } = proposal.dataset
  const { evaluation, privacy: { guarantee } = {} } = proposal.campaign
  const isGrouped = evaluation?.split === 'Groups' || guarantee !== undefined
  const table = formatRoles(decisions)
  const nodes = [...rows].map(([node, count]) => (proposal.sensor ? node : `${node} (${count})`))
  return [
    `${folder}: ${task}${column === undefined ? '' : ` of ${column}`}${classes ? ` (${formatList(classes, 10)})` : ''}`,
    `  nodes   ${formatList(nodes, 8)}`,
    ...(proposal.layout === undefined ? [] : [`  layout  ${proposal.layout}`]),
    `  inputs  ${formatList(inputs, 12)}`,
    ...(groupBy ? [`  groups  ${formatList(groupBy, 8)}${isGrouped ? ', held out whole' : ''}`] : []),
    `  model   ${flags.model ?? (guarantee ? 'linear' : 'built in')}`,
    ...(guarantee
      ? [
          `  privacy epsilon ${guarantee.epsilon} and delta ${guarantee.delta} for each ${groupBy ? 'group' : 'row'}`,
        ]
      : []),
    ...(table.length > 0 ? ['', ...table.map((line) => `  ${line}`), ''] : []),
    ...formatRemarks(decisions, 'note').map((text) => `note: ${text}`),
    ...formatRemarks(decisions, 'warning').map((text) => `warning: ${text}`),
    `The comments in ${join(folder, MANIFESTS_DIR)} explain each guess.`,
  ]
}
