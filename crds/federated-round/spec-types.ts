// The forms in which code passes a FederatedRound around.
import type { FederatedRoundSpec, FederatedRoundStatus } from './federated-round.ts'
import type { Split } from './training.ts'

/** The quorum stays open, because it follows the nodes: see quorum.ts. */
export type EffectiveSpec = FederatedRoundSpec & { evaluation: { split: Split } }

export interface StoredCampaign {
  readonly metadata?: { readonly annotations?: Readonly<Record<string, string>> | undefined } | undefined
  readonly spec: FederatedRoundSpec
  readonly status?: FederatedRoundStatus | undefined
}
