// Warns if a retraining keeps the split of its original. See data-readers/block-split.ts for its own split. Pure.
import { getCampaignType } from '#crds/federated-round/spec-access.ts'
import type { Problem } from '#crds/problems/problems.ts'
import { formatList } from '#util/text/shorten.ts'
import { getParticipantStates } from '../progress.ts'
import type { Observation } from '../types.ts'

const reason = 'OriginalSplitKept'
const MAX_LISTED = 3

export function checkRetrainingSplit(observed: Observation): Problem | undefined {
  const { retrains, spec, status } = observed.campaign
  if (!retrains || !getCampaignType(spec).usesReaders || spec.evaluation.holdoutFraction === 0)
    return undefined
  const message = describeOlderNodes(observed)
  if (message !== undefined) return { reason, message }
  // A pod that has left is no longer reported, but its rounds still count.
  const earlier = status?.conditions?.find((condition) => condition.reason === reason)
  return earlier && { reason, message: earlier.message }
}

function describeOlderNodes(observed: Observation): string | undefined {
  const { evaluation, privacy } = observed.campaign.spec
  const isTail = evaluation.split === 'Tail'
  if (privacy?.guarantee?.type === 'Rows' || (isTail && !needsBlocks(observed))) return undefined
  const older = getParticipantStates(observed).filter(({ connected, retrains }) => connected && !retrains)
  if (older.length === 0) return undefined
  const names = formatList(
    older.map(({ node }) => node),
    MAX_LISTED,
  )
  const claim = isTail
    ? 'train on their newest rows, which pods and sites of 0.4.0 and older only hold out'
    : 'hold out no row that an earlier version trained on, as pods and sites of 0.4.0 and older can'
  return `these nodes have not confirmed that they ${claim}: ${names}; upgrade the hub, the edge image and the sites`
}

/** Tail splits a directory by file name, so it trains on the newest files anyway. */
function needsBlocks({ campaign, profiles }: Observation): boolean {
  return profiles
    .flatMap(({ spec }) => spec.datasets)
    .some(({ name, labels }) => name === campaign.spec.dataset && !labels)
}
