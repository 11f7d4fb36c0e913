import type { FederatedRoundSpec, FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'

/** Whether the campaign completed without a version because of evaluators.mustImprove. Such a result has no verdict. */
export function isWithheld({
  spec,
  status,
}: {
  spec: FederatedRoundSpec
  status?: FederatedRoundStatus | undefined
}): boolean {
  return spec.evaluators?.mustImprove === true && status?.phase === 'Completed' && !status.modelVersion
}
