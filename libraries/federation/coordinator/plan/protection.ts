// Reads a plan's clipping and privacy settings, and rejects plans under which they would not hold.
import type { StrategyConfiguration } from '#federation/aggregation/configuration.ts'
import { createStrategy } from '#federation/aggregation/create-strategy.ts'
import { getPlanType, type TypedPlan } from '#federation/campaign-types.ts'
import { TransferConfiguration, type UploadCodec } from '#federation/codecs/configuration.ts'
import { findMinRows } from '#federation/privacy/min-rows.ts'
import {
  getMasking,
  type Guarantee,
  type NodesGuarantee,
  type Protection,
} from '#federation/privacy/settings.ts'
import { LateUpdates } from '#federation/wire/generated/tributary.ts'
import { memoize } from '#util/memoize.ts'

interface Training {
  readonly transfer: string
}

export interface ProtectedPlan {
  readonly training: Training
}

const NONE: Protection = {}

const parseTransfer = memoize(({ transfer }: Training) => TransferConfiguration.parse(JSON.parse(transfer)))

export function getProtection({ training }: ProtectedPlan): Protection {
  return parseTransfer(training).protection ?? NONE
}

export function isProtected(plan: ProtectedPlan): boolean {
  return getProtection(plan) !== NONE
}

export function getGuarantee(plan: ProtectedPlan): Guarantee | undefined {
  return getProtection(plan).guarantee
}

export function getNodesGuarantee(plan: ProtectedPlan): NodesGuarantee | undefined {
  const guarantee = getGuarantee(plan)
  return guarantee?.type === 'Nodes' ? guarantee : undefined
}

/**
 * Whether the pods must cooperate; the sample counts that they send are then placeholders. Clipping and capped weights
 * need only the hub and the edge controllers.
 */
export function isPrivate(plan: ProtectedPlan): boolean {
  const { guarantee, secureAggregation } = getProtection(plan)
  return guarantee !== undefined || secureAggregation !== undefined
}

export function getPlannedMasking(plan: ProtectedPlan): ReturnType<typeof getMasking> {
  return getMasking(getProtection(plan))
}

/** Whether pods have settings of their own, which they announce and their parent confirms. */
export function needsHandshake(plan: ProtectedPlan): boolean {
  return isPrivate(plan) || getPlannedMasking(plan) !== undefined
}

interface PlanToCheck extends TypedPlan {
  readonly training: Training & NonNullable<TypedPlan['training']> & { readonly survey?: unknown }
  readonly lateUpdates: string
  readonly offlineSeconds?: number | undefined
  readonly round?: { readonly round: number; readonly enoughUpdates?: number | undefined } | undefined
}

type Rule = readonly [isViolated: boolean, path: string, message: string]

/** Such a plan is valid, so that a stored one loads and the operator can end it. A failed campaign hands out no work. */
export function findPlanFailure(plan: ProtectedPlan): { reason: string; message: string } | undefined {
  const message = findMinRows(getProtection(plan))
  return message === undefined ? undefined : { reason: 'PrivacyConflict', message }
}

/** The size of a compressed update depends on its values, and byte counts are shown without noise. */
const FIXED_SIZE_CODECS: readonly UploadCodec['type'][] = ['Float32', 'Float16']

/** The FederatedRound's schema rejects the same, but a guarantee must not depend on who wrote the plan. */
export function validateProtection(
  plan: PlanToCheck,
  configuration: StrategyConfiguration,
): { path: string[]; message: string }[] {
  const { clipping, maxSamples, guarantee } = getProtection(plan)
  const { type, allowsTiers: isMean } = createStrategy(configuration)
  const { round = 0 } = { ...plan.round }
  const rules: Rule[] = [
    [
      !isMean && (clipping ?? maxSamples) !== undefined,
      'training.strategy',
      `${type} is not a plain sample-weighted mean, which clipping and maxSamples require`,
    ],
    [
      isPrivate(plan) && plan.training.survey !== undefined,
      'training.survey',
      'must be absent with privacy settings, which do not cover a survey',
    ],
    [
      round > (guarantee?.maxRounds ?? Infinity),
      'round.round',
      `is ${round}; the guarantee covers at most ${guarantee?.maxRounds} rounds (maxRounds)`,
    ],
    ...(guarantee?.type === 'Nodes' ? listNodesRules(plan) : []),
    ...listIntegerRules(plan),
  ]
  return rules.flatMap(([isViolated, path, message]) =>
    isViolated ? [{ path: path.split('.'), message }] : [],
  )
}

/** Integers are added as they are, and fit only their own round, so these settings would be ignored. */
function listIntegerRules(plan: PlanToCheck): Rule[] {
  const { maskedSums, ...others } = getProtection(plan)
  if (!getPlanType(plan).sumsIntegers)
    return [
      [maskedSums !== undefined, 'training.transfer', 'maskedSums requires a campaign that sums integers'],
    ]
  return [
    [
      Object.keys(others).length > 0,
      'training.transfer',
      'a sum of integers allows no protection but maskedSums',
    ],
    [
      plan.lateUpdates !== LateUpdates.DROP,
      'lateUpdates',
      `is ${plan.lateUpdates}; a sum of integers requires ${LateUpdates.DROP}`,
    ],
  ]
}

function listNodesRules(plan: PlanToCheck): Rule[] {
  const { clipping, maxSamples } = getProtection(plan)
  const { type } = parseTransfer(plan.training).upload.codec
  return [
    [!clipping, 'training.transfer', 'a Nodes guarantee requires clipping'],
    [
      maxSamples !== undefined,
      'training.transfer',
      'a Nodes guarantee weighs nodes equally: remove maxSamples',
    ],
    [
      !FIXED_SIZE_CODECS.includes(type),
      'training.transfer',
      `the size of a ${type} update depends on the node's data; a Nodes guarantee requires ${FIXED_SIZE_CODECS.join(' or ')}`,
    ],
    [
      plan.lateUpdates !== LateUpdates.DROP,
      'lateUpdates',
      `is ${plan.lateUpdates}; a Nodes guarantee requires ${LateUpdates.DROP}`,
    ],
    [
      plan.round?.enoughUpdates !== undefined,
      'round.enoughUpdates',
      'must be absent with a Nodes guarantee: one node could displace another',
    ],
    [
      plan.offlineSeconds !== undefined,
      'offlineSeconds',
      "must be absent with a Nodes guarantee: one node's update could end the wait for another",
    ],
  ]
}
