// Under `privacy`, nodes withhold their note about groups on both sides of the split. This warning replaces it, and reads
// only the manifests. Pure.
import { getCampaignType } from '#crds/federated-round/spec-access.ts'
import type { Reason } from '#crds/problems/problems.ts'
import type { Observation } from '../types.ts'

export function checkPrivateGroups({
  campaign: { spec },
  profiles,
  model,
}: Observation): { reason: Reason; message: string } | undefined {
  const { split } = spec.evaluation
  const { window, ahead } = model?.data ?? {}
  const hasWindows = (window?.rows ?? 1) > 1 || ahead !== undefined
  const keepsGroups = split === 'Groups' || spec.privacy?.guarantee?.rows?.groupBy !== undefined
  if (!spec.privacy || keepsGroups || hasWindows || !getCampaignType(spec).usesReaders) return undefined
  const mayDivide = profiles
    .flatMap((profile) => profile.spec.datasets)
    .some(({ name, groupBy, time }) => name === spec.dataset && groupBy && !(time && split === 'Tail'))
  if (!mayDivide) return undefined
  const remedy =
    spec.privacy.guarantee?.type === 'Rows'
      ? 'protect whole groups with privacy.guarantee.rows.groupBy, or keep one row per group'
      : 'set evaluation.split to Groups'
  return {
    reason: 'GroupsDivided',
    message: `data set ${spec.dataset} has groupBy, and the ${split} split can put rows of one group on both sides, so the metrics may be too good for new groups; ${remedy}`,
  }
}
