import { findCondition } from '#crds/common/find-condition.ts'
import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'

/** Whether the campaign completed without a version, because its result was not good enough. It then has no verdict. */
export function isWithheld({ status }: { status?: FederatedRoundStatus | undefined }): boolean {
  return (
    status?.phase === 'Completed' &&
    !status.modelVersion &&
    findCondition({ status }, 'Improved') !== undefined
  )
}
