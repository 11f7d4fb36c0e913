// Formats what the nodes report about their data: skipped rows and files, and notes such as a full cache.
import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import { formatCounts } from '#federation/wire/reports/data-report.ts'
import { andMore } from '#util/text/shorten.ts'
import { escapeControlChars } from '#local/folder/escape.ts'

const MAX_DROPPING_NODES = 5

/** Returns no lines if nothing was skipped or noted. */
export function formatDataStatus(data: FederatedRoundStatus['data']): string[] {
  if (!data) return []
  const { nodes, samples, skipped = {}, dropping = [], droppingNodes = 0 } = data
  const counts = formatCounts(skipped)
  const unnamed = droppingNodes - Math.min(dropping.length, MAX_DROPPING_NODES)
  const lines = [
    ...(counts ? [`skipped: ${counts}`] : []),
    ...dropping.slice(0, MAX_DROPPING_NODES).map(({ node, message }) => `warning: ${node}: ${message}`),
    ...(unnamed > 0 ? [`warning: ${unnamed} more nodes drop data`] : []),
    ...formatNodeNotes(data),
  ]
  if (lines.length === 0) return []
  const title = `\nData, ${samples} samples on ${nodes} ${nodes === 1 ? 'node' : 'nodes'}:`
  return [title, ...lines.map((line) => `  ${escapeControlChars(line)}`)]
}

export function formatNodeNotes(data: FederatedRoundStatus['data']): string[] {
  return (data?.notes ?? []).map(
    ({ node, count, message }) => `note: ${node}${andMore(count - 1)}: ${message}`,
  )
}
