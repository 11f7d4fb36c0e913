import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import type { Mechanism } from '#federation/privacy/mechanism.ts'
import {
  findUnreachableEpsilon,
  resolveProtection,
  toMechanism,
} from '#federation/privacy/settings-from-spec.ts'
import { NEWEST_REVISION } from '#federation/revision.ts'
import type { FederatedRound } from '../runtime/types.ts'

/** Undefined without a guarantee, or with one that no noise achieves. */
export function getGuaranteeMechanism(spec: FederatedRoundSpec, revision?: number): Mechanism | undefined {
  if (!spec.privacy?.guarantee || findUnreachableEpsilon(spec, revision) !== undefined) return undefined
  const guarantee = resolveProtection(spec, revision)?.guarantee
  return guarantee && toMechanism(guarantee)
}

/** For callers that cannot ask the hub. Returns the newest revision that gives the noise in the status. */
export function inferRevision({ spec, status }: FederatedRound): number {
  const noise = status?.privacy?.guarantee?.noiseMultiplier
  for (let revision = NEWEST_REVISION; revision >= 0; revision--)
    if (getGuaranteeMechanism(spec, revision)?.noiseMultiplier === noise) return revision
  return NEWEST_REVISION
}
