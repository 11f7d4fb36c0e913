// Adds to a container campaign's results what `tributary run` has no other place for.
import { getContainerTrainer } from '#crds/federated-round/spec-access.ts'
import { escapeControlChars } from '#local/folder/escape.ts'
import type { FederatedRoundResource } from '#operator/runtime/custom-resources.ts'
import { formatNodeNotes } from '../output/data-status.ts'
import { formatResults } from '../output/results.ts'

type Campaign = Pick<FederatedRoundResource, 'metadata' | 'spec' | 'status'>

export function formatLocalResults(campaign: Campaign): string[] {
  const results = formatResults(campaign)
  // The built-in engine's notes are read from its logs.
  if (!getContainerTrainer(campaign.spec)) return results
  const added = formatNodeNotes(campaign.status?.data)
  if (added.length === 0) return results
  return [
    ...(results.length > 0 ? results : [`\nResults of ${campaign.metadata.name}:`]),
    ...added.map((line) => `  ${escapeControlChars(line)}`),
  ]
}
