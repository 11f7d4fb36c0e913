// Renders a proposal for tests, as the user would see it.
import type { ModelPorts } from '../columns/match-model.ts'
import { proposeForColumns } from '../columns/propose.ts'
import { profileTables, type Tables } from '../columns/source.ts'
import type { TargetFlags } from '../columns/target.ts'
import { formatRemarks } from '../decisions.ts'
import { type Draft, type Proposal, toDraft } from '../proposal.ts'

export function view(proposal: Proposal): Draft & { notes: string[]; warnings: string[] } {
  const { decisions } = proposal
  return {
    ...toDraft(proposal),
    notes: formatRemarks(decisions, 'note'),
    warnings: formatRemarks(decisions, 'warning'),
  }
}

export const proposeForTables = (
  data: Tables,
  flags: TargetFlags,
  model?: ModelPorts,
): ReturnType<typeof view> => view(proposeForColumns(profileTables(data), flags, model))
