// Validates the operator's plans. Errors name the field, its value and what is expected.
import { isDeepStrictEqual } from 'node:util'
import { z } from 'zod'
import { StrategyConfiguration } from '../../aggregation/configuration.ts'
import { validateUpdateCount } from '../../aggregation/preconditions.ts'
import { getLocalObjective, createStrategy } from '../../aggregation/create-strategy.ts'
import { TransferConfiguration } from '../../codecs/configuration.ts'
import { Personalization, TrainingConfiguration } from '#training/configuration.ts'
import { LearningRateSchedule } from '#training/runtime/schedule.ts'
import {
  HoldoutSplit,
  LateUpdates,
  type CampaignPlan,
  type ModelPlan,
} from '../../wire/generated/tributary.ts'
import { RequestError } from '../errors.ts'
import { MAX_ZONES, PlannedZone, validateZones } from './zones.ts'
import { name, seconds, uid } from './fields.ts'

const positiveInt = z.int().min(1)

const MAX_JSON_LENGTH = 64 * 1024

/** Schema for a JSON configuration string. Fills in defaults, so that equivalent plans compare equal. */
function configuration(schema: z.ZodType): z.ZodType<string, string> {
  return z
    .string()
    .max(MAX_JSON_LENGTH)
    .transform((text, context): unknown => {
      try {
        return JSON.parse(text)
      } catch {
        context.addIssue({ code: 'custom', message: 'is not JSON' })
        return z.NEVER
      }
    })
    .pipe(schema)
    .transform((value) => JSON.stringify(value))
}

const LocalTraining = z.object({
  epochs: positiveInt,
  learningRate: z.number().gt(0),
  seed: z.int().min(0),
  holdoutFraction: z.number().min(0).lt(1),
  holdoutSplit: z.enum([HoldoutSplit.UNSPECIFIED, HoldoutSplit.TAIL, HoldoutSplit.RANDOM]),
})

const TrainingPlan = z
  .object({
    training: configuration(TrainingConfiguration),
    local: LocalTraining,
    schedule: configuration(LearningRateSchedule),
    strategy: configuration(StrategyConfiguration),
    transfer: configuration(TransferConfiguration),
    personalization: configuration(Personalization).optional(),
    survey: z
      .object({
        minimumSamples: positiveInt,
        columns: z.int().min(0).max(4096),
        classes: z.int().min(0).max(1024),
      })
      .optional(),
  })
  .superRefine((plan, context) => {
    const { objective } = parseTraining(plan)
    const required = getLocalObjective(parseStrategy(plan))
    if (isDeepStrictEqual(objective, required)) return
    const message = `objective is ${JSON.stringify(objective)}; the strategy needs ${JSON.stringify(required)}`
    context.addIssue({ code: 'custom', path: ['training'], message })
  })

const RoundPlan = z
  .object({
    round: positiveInt,
    attempt: positiveInt,
    participants: z.array(name).min(1).max(20_000),
    minimumUpdates: positiveInt,
    deadlineSeconds: seconds,
    rounds: positiveInt,
    population: positiveInt,
  })
  .refine((plan) => new Set(plan.participants).size === plan.participants.length, {
    path: ['participants'],
    message: 'contains a duplicate node',
  })

const CampaignPlanSchema = z
  .object({
    uid,
    namespace: name,
    name,
    modelUid: uid,
    training: TrainingPlan,
    participants: z.array(z.object({ node: name, pod: name })).max(20_000),
    round: RoundPlan.optional(),
    finished: z.boolean(),
    finishedReason: z.string().max(1024),
    evaluationDeadlineSeconds: seconds,
    // Absent in plans persisted before zones were introduced.
    tiers: z.array(PlannedZone).max(MAX_ZONES).default([]),
    // Absent in plans persisted before this option was introduced.
    lateUpdates: z
      .enum([LateUpdates.UNSPECIFIED, LateUpdates.DROP, LateUpdates.CARRY, LateUpdates.DISCOUNT])
      .default(LateUpdates.DROP)
      .transform((chosen) => (chosen === LateUpdates.UNSPECIFIED ? LateUpdates.DROP : chosen)),
    // Absent in older plans. With such a plan, the edge controllers stop when the campaign finishes.
    controllersStay: z.boolean().default(false),
  })
  .refine((plan) => new Set(plan.participants.map(({ node }) => node)).size === plan.participants.length, {
    path: ['participants'],
    message: 'contains a duplicate node',
  })
  .superRefine(({ training, round }, context) => {
    const problem = round && validateUpdateCount(parseStrategy(training), round.minimumUpdates)
    if (problem) context.addIssue({ code: 'custom', path: ['round', 'minimumUpdates'], message: problem })
  })
  .superRefine(({ training, round }, context) => {
    const strategy = parseStrategy(training)
    if (strategy.type !== 'FedBuff' || !round || round.minimumUpdates <= strategy.bufferSize) return
    const message = `is ${round.minimumUpdates}; must not exceed the FedBuff bufferSize of ${strategy.bufferSize}`
    context.addIssue({ code: 'custom', path: ['round', 'minimumUpdates'], message })
  })
  .superRefine(({ training, round, tiers }, context) => {
    const constraints = {
      strategy: parseStrategy(training),
      deadlineSeconds: round?.deadlineSeconds,
    }
    for (const { path, message } of validateZones(tiers, constraints)) {
      context.addIssue({ code: 'custom', path: ['tiers', ...path], message })
    }
  })
  .superRefine(({ training, lateUpdates }, context) => {
    const { type, allowsTiers } = createStrategy(parseStrategy(training))
    if (lateUpdates === LateUpdates.DROP || allowsTiers) return
    const message = `is ${lateUpdates}; ${type} is not a plain sample-weighted mean and requires ${LateUpdates.DROP}`
    context.addIssue({ code: 'custom', path: ['lateUpdates'], message })
  })
type Configurations = Readonly<Record<'training' | 'schedule' | 'strategy' | 'transfer', string>>

export function parseTraining({ training }: Pick<Configurations, 'training'>): TrainingConfiguration {
  return TrainingConfiguration.parse(JSON.parse(training))
}

export function parseSchedule({ schedule }: Pick<Configurations, 'schedule'>): LearningRateSchedule {
  return LearningRateSchedule.parse(JSON.parse(schedule))
}

export function parseTransfer({ transfer }: Pick<Configurations, 'transfer'>): TransferConfiguration {
  return TransferConfiguration.parse(JSON.parse(transfer))
}

export function parseStrategy({ strategy }: Pick<Configurations, 'strategy'>): StrategyConfiguration {
  return StrategyConfiguration.parse(JSON.parse(strategy))
}

/** Whether this is the last round. A plan without a round gives true, because no later round is known. */
export function isLastRound({ round }: Pick<CheckedCampaignPlan, 'round'>, number: number): boolean {
  return number >= (round?.rounds ?? number)
}

export type CheckedCampaignPlan = z.infer<typeof CampaignPlanSchema>
export { CampaignPlanSchema }

export const ModelPlanSchema = z.object({
  uid,
  namespace: name,
  name,
  storageUri: z.string().min(1).max(2048),
  digest: z.union([z.literal(''), z.string().regex(/^sha256:[0-9a-f]{64}$/, 'is not sha256:<64 hex>')]),
  servingNodes: z.array(name).max(20_000),
  /** Validated when the model is admitted. Absent in plans from release 0.1. */
  data: z
    .string()
    .max(2 * 1024 * 1024)
    .default(''),
  /** If absent, a new version goes to all nodes at once. */
  rollout: z
    .object({
      rollout: z.string().max(MAX_JSON_LENGTH),
      steps: z.array(z.object({ step: z.int().min(0), nodes: z.array(name).max(20_000) })).max(16),
      heldNodes: z.array(name).max(20_000),
    })
    .optional(),
  /** If absent, versions are not exported. */
  publishing: z
    .object({ storageUris: z.array(z.string().min(1).max(2048)).max(16), rolledOut: z.int().min(0) })
    .optional(),
  /** The EdgeModel's version history as JSON. Absent in plans from older operators. */
  history: z.string().max(MAX_JSON_LENGTH).optional(),
})
export type CheckedModelPlan = z.infer<typeof ModelPlanSchema>

export function validateCampaignPlan(plan: CampaignPlan): CheckedCampaignPlan {
  return parsePlan(CampaignPlanSchema, plan, 'campaign plan')
}

export function validateModelPlan(plan: ModelPlan): CheckedModelPlan {
  return parsePlan(ModelPlanSchema, plan, 'model plan')
}

export function parsePlan<T>(schema: z.ZodType<T>, value: unknown, label: string): T {
  const result = schema.safeParse(value)
  if (result.success) return result.data
  const details = result.error.issues.map((issue) => `${issue.path.join('.')}: ${issue.message}`)
  throw new RequestError('invalid', 'PlanInvalid', `${label}: ${details.slice(0, 5).join('; ')}`)
}

/** Edge controllers run until the campaign finishes, or longer if they stay to distribute models. */
export function hasControllers({
  finished,
  controllersStay,
}: Pick<CheckedCampaignPlan, 'finished' | 'controllersStay'>): boolean {
  return !finished || controllersStay
}

/** Throws if any of the given fields differs between the two plans. */
export function assertUnchanged<Plan>(
  label: string,
  fields: readonly (keyof Plan & string)[],
  before: Plan,
  after: Plan,
): void {
  const changed = fields.find((field) => JSON.stringify(before[field]) !== JSON.stringify(after[field]))
  if (changed === undefined) return
  throw new RequestError('conflict', 'PlanImmutable', `${changed} of ${label} cannot change once applied`)
}
