// Estimates how long a node's round takes on its link, for the operator, `tributary plan` and simulations. Training
// time is unknown until a node has delivered, so an estimate is a lower bound.
import type { ResolvedLink } from '../device-profile/link.ts'
import { type Encoding, estimateBytes, type ModelSize, type RoundBytes, type SkippedRounds } from './bytes.ts'

/** Handshakes, the assignment, and the requests of download and upload. */
export const ROUND_TRIPS = 10

export interface RoundInput {
  /** With the campaign's `linkFraction` applied. */
  readonly link: ResolvedLink
  readonly model: ModelSize
  readonly encoding: Encoding
}

export interface RoundEstimate extends RoundBytes {
  readonly upSeconds: number
  readonly latencySeconds: number
  /** From the assignment to the accepted update. This is what the deadline limits. */
  readonly seconds: number
  /** Both directions and the evaluation. This is what `bytesPerDay` limits. */
  readonly bytes: number
}

export function estimateRound({ link, model, encoding }: RoundInput, skipped: SkippedRounds): RoundEstimate {
  const sizes = estimateBytes(model, encoding, skipped)
  const downSeconds = sizes.downBytes / link.downBytesPerSecond
  const upSeconds = sizes.upBytes / link.upBytesPerSecond
  const latencySeconds = ROUND_TRIPS * link.latencySeconds
  return {
    ...sizes,
    upSeconds,
    latencySeconds,
    seconds: latencySeconds + downSeconds + upSeconds,
    bytes: sizes.downBytes + sizes.upBytes + sizes.evaluationBytes,
  }
}
