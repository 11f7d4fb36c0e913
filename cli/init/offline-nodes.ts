// Lets the rounds of a proposed campaign continue without a node that has died or lost its link.
import type { Commented } from './commented.ts'
import type { CampaignFields } from './decisions.ts'

/** How long a round waits for an offline node. It is long enough for a pod's restart or a brief outage. */
const OFFLINE_SECONDS = 60
const COMMENT =
  'With its quorum, a round stops waiting for a node that has been offline this long. Remove this if nodes train offline.'

/** Sets `completion.offlineSeconds`, unless the quorum needs all nodes. `asked` is the number of nodes per round. */
export function withOfflineSeconds<Fields extends Pick<CampaignFields, 'completion'>>(
  campaign: Commented<Fields>,
  asked: number,
): Commented<Fields> {
  const { fields, comments } = campaign
  if (asked <= (fields.completion?.minUpdates ?? 1)) return campaign
  return {
    fields: { ...fields, completion: { ...fields.completion, offlineSeconds: OFFLINE_SECONDS } },
    comments: { ...comments, 'completion.offlineSeconds': COMMENT },
  }
}
