// The parts of a status that describe clipping, the guarantee and secure aggregation. Pure.
import { MAX_GROUPS, type GuaranteeStatus, type PrivacyStatus } from '#crds/federated-round/privacy-status.ts'
import { campaignProblem, type Reason } from '#crds/problems/problems.ts'
import { epsilonOf } from '#federation/privacy/accountant.ts'
import { campaignCurve } from '#federation/privacy/mechanism.ts'
import type { Guarantee } from '#federation/privacy/settings.ts'
import { getSpecMasking, resolveProtection, toMechanism } from '#federation/privacy/settings-from-spec.ts'
import { getUnit } from '#federation/privacy/unit.ts'
import type { GroupState, RoundState } from '#federation/wire/generated/tributary.ts'
import { RoundState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import { getRevision } from '../revision.ts'
import { getPool } from '../participants/pool.ts'
import { findSettingsConflict } from '../privacy-conflicts.ts'
import { checkChangingGroups, checkNoise } from '../privacy-warnings.ts'
import { findLastDoneRound } from '../progress.ts'
import type { Observation } from '../types.ts'

/** Claims nothing for a campaign that the hub does not run with the settings of its spec. */
export function buildPrivacyStatus(observed: Observation): { privacy?: PrivacyStatus } {
  const { campaign, hub } = observed
  const masking = getSpecMasking(campaign.spec)
  if (!(campaign.spec.privacy ?? masking) || hub.kind !== 'known') return {}
  if (findSettingsConflict(observed) !== undefined) return {}
  const { guarantee } = resolveProtection(campaign.spec, getRevision(observed)) ?? {}
  const { current } = hub.state
  const { groups = [], ready = 0 } = current?.masking ?? {}
  return {
    privacy: {
      ...(guarantee && { guarantee: buildGuaranteeStatus(guarantee, current) }),
      ...(masking && {
        secureAggregation: { groups: groups.slice(-MAX_GROUPS).map(toGroup), ungrouped: ready },
      }),
    },
  }
}

function toGroup({ state, members, counted, clampedValues }: GroupState) {
  return { state, members, counted, ...(clampedValues ? { clampedValues } : {}) }
}

const UNMERGED: Phase[] = [Phase.SURVEYING, Phase.COLLECTING, Phase.SHORT]

/** With Rows, a node releases its update as soon as it has trained, even if the round is never merged. */
function buildGuaranteeStatus(guarantee: Guarantee, current: RoundState | undefined): GuaranteeStatus {
  const { type, epsilon, delta, noiseMultiplier } = guarantee
  const isFree = type === 'Nodes' && current !== undefined && UNMERGED.includes(current.phase)
  const spentRounds = (current?.round ?? 0) - Number(isFree)
  const spent = spentRounds === 0 ? 0 : epsilonOf(campaignCurve(toMechanism(guarantee), spentRounds), delta)
  const spentEpsilon = Math.min(Math.ceil(spent * 100) / 100, Math.max(epsilon, spent))
  // Older commands and schemas ignore groupBy, so the type itself must not say Rows.
  const { protects, ...columns } = getUnit(guarantee)
  return { type: protects, ...columns, spentEpsilon, spentRounds, epsilon, delta, noiseMultiplier }
}

/** Before the first merge, assumes that every node that may be asked sends an update. */
export function checkNoiseLevel(observed: Observation): { reason: Reason; message: string } | undefined {
  const { campaign, hub } = observed
  const { spec } = campaign
  const parameters = hub.kind === 'known' ? hub.state.trainableCount : undefined
  if (!spec.privacy?.guarantee || parameters === undefined) return undefined
  const updates =
    findLastDoneRound(observed)?.received ??
    Math.min(getPool(observed).length, spec.participants.perRound ?? Infinity)
  const message = checkNoise(spec, parameters, updates)
  return message === undefined ? undefined : { reason: 'NoiseDrownsLearning', message }
}

export function checkGroups(observed: Observation): { reason: Reason; message: string } | undefined {
  const {
    campaign: { spec },
    hub,
  } = observed
  const changedIn = hub.kind === 'known' ? hub.state.membersChangedIn : undefined
  if (changedIn !== undefined) return campaignProblem('MembersChanged', changedIn)
  const message = spec.privacy && checkChangingGroups(spec, getPool(observed).length)
  return message === undefined ? undefined : { reason: 'GroupsChange', message }
}
