// The input of the estimator for a campaign's nodes. Pure.
import type { Link } from '#crds/device-profile/link.ts'
import { resolveLink } from '#crds/device-profile/link.ts'
import { getEncoding, type ModelSize, type SkippedRounds } from '#crds/estimate/bytes.ts'
import type { RoundInput } from '#crds/estimate/round.ts'
import { getCampaignType } from '#crds/federated-round/spec-access.ts'
import { memoize } from '#util/memoize.ts'
import { findLastDoneRound } from '../progress.ts'
import type { Observation } from '../types.ts'

const FLOAT_BYTES = 4

export const getPayload = memoize((observed: Observation) => ({
  model: getModelSize(observed),
  encoding: getEncoding(observed.campaign.spec),
}))

export function countSkipped(observed: Observation, updateRound = 0): SkippedRounds {
  return updateRound === 0 ? 'First' : Math.max(0, (findLastDoneRound(observed)?.round ?? 0) - updateRound)
}

/** Returns a function that computes once for all nodes of a profile. */
export function perLink<Result>(
  compute: (input: RoundInput) => Result,
): (observed: Observation, link: Link) => Result {
  const bind = memoize((observed: Observation) => {
    const { spec } = observed.campaign
    return memoize((link: Link) =>
      compute({ ...getPayload(observed), link: resolveLink(link, spec.transfer.linkFraction) }),
    )
  })
  return (observed, link) => bind(observed)(link)
}

/** Whether the sizes of the first round are still a guess, which must not be held against a node. */
export function lacksSizes({ campaign, planning, hub }: Observation): boolean {
  return (
    getCampaignType(campaign.spec).hasUpdates &&
    !planning?.sizes &&
    !(hub.kind === 'known' && hub.state.current)
  )
}

/** Whether the first round must wait for the hub to compile the model, because its size decides who is asked. */
export function awaitsSizes(observed: Observation): boolean {
  if (observed.hub.kind !== 'known' || !lacksSizes(observed)) return false
  const { profiles, campaign } = observed
  const { spec } = campaign
  return profiles.some(({ spec: { link } }) => link && (spec.participants.selection ?? link.bytesPerDay))
}

/** Until the hub has compiled the model, this errs on the small side, so that no node is excluded wrongly. */
function getModelSize({ planning, model, campaign }: Observation): ModelSize {
  const { sumsIntegers } = getCampaignType(campaign.spec)
  if (planning?.sizes) {
    const { parameterBytes, trainableBytes, graphBytes, updateBytes } = planning.sizes
    return {
      parameterBytes,
      trainableBytes,
      setupBytes: graphBytes,
      ...(sumsIntegers && { sumBytes: updateBytes }),
    }
  }
  // The source model says nothing about the size of the integers.
  if (sumsIntegers) return { parameterBytes: 0, trainableBytes: 0, setupBytes: 0 }
  const bytes = FLOAT_BYTES * (model?.parameterCount ?? 0)
  const { training, personalization } = campaign.spec
  const isPartial =
    training?.adapters ?? training?.frozenParameters ?? personalization?.type === 'LocalParameters'
  return isPartial
    ? { parameterBytes: 0, trainableBytes: 0, setupBytes: bytes }
    : { parameterBytes: bytes, trainableBytes: bytes, setupBytes: 0 }
}
