// Validates the operator's plans. Errors name the field, its value and what is expected.
import * as z from 'zod'
import { SCALINGS } from '../../artifact/untrained.ts'
import { StrategyConfiguration } from '../../aggregation/configuration.ts'
import { validateUpdateCount } from '../../aggregation/preconditions.ts'
import { createStrategy } from '../../aggregation/create-strategy.ts'
import { TransferConfiguration } from '../../codecs/configuration.ts'
import { getPlanType, recognizeEngine } from '#federation/campaign-types.ts'
import { TrainingConfiguration } from '#training/configuration.ts'
import { LearningRateSchedule } from '#training/runtime/schedule.ts'
import { LateUpdates, type CampaignPlan, type ModelPlan } from '../../wire/generated/tributary.ts'
import { RequestError } from '../errors.ts'
import { MAX_ZONES, PlannedZone, validateZones } from './zones.ts'
import { MAX_JSON_LENGTH, name, positiveInt, seconds, uid } from './fields.ts'
import { validateProtection } from './protection.ts'
import { Task, TaskTraining } from './task.ts'
import { TrainingPlan } from './training.ts'

const RoundPlan = z
  .object({
    round: positiveInt,
    attempt: positiveInt,
    participants: z.array(name).min(1).max(20_000),
    minimumUpdates: positiveInt,
    deadlineSeconds: seconds,
    rounds: positiveInt,
    population: positiveInt,
    enoughUpdates: positiveInt.optional(),
    probing: z.object({ nodes: z.array(name).max(20_000), waitSeconds: z.int().min(0) }).optional(),
  })
  .refine(({ enoughUpdates = Infinity, minimumUpdates }) => enoughUpdates >= minimumUpdates, {
    path: ['enoughUpdates'],
    error: 'must be at least minimumUpdates',
  })
  .refine(
    ({ probing, participants }) => !probing || new Set(probing.nodes).isSubsetOf(new Set(participants)),
    {
      path: ['probing', 'nodes'],
      error: 'contains a node that is not a participant',
    },
  )
  .refine((plan) => new Set(plan.participants).size === plan.participants.length, {
    path: ['participants'],
    error: 'contains a duplicate node',
  })

const PlannedNodes = z
  .array(
    z.object({
      node: name,
      pod: name,
      zone: z.string().max(253).optional(),
      certificate: z.string().max(256).optional(),
      isStarting: z.boolean().optional(),
      imageRelease: z.string().max(64).optional(),
    }),
  )
  .max(20_000)
  .refine((all) => new Set(all.map(({ node }) => node)).size === all.length, 'contains a duplicate node')

/** A data set may list 256 columns, each with 256 replacements. */
const MAX_READING_LENGTH = 2 * 1024 * 1024

const ReleaseNeed = z.object({ release: z.string().max(64), field: z.string().max(256) })

const CampaignFields = z.object({
  uid,
  namespace: name,
  name,
  modelUid: uid,
  training: TrainingPlan,
  participants: PlannedNodes,
  round: RoundPlan.optional(),
  finished: z.boolean(),
  finishedReason: z.string().max(1024),
  evaluationDeadlineSeconds: seconds,
  offlineSeconds: seconds.optional(),
  need: ReleaseNeed.optional(),
  storesWeightsByDefault: z.boolean().optional(),
  // Absent in plans persisted before zones were introduced.
  tiers: z.array(PlannedZone).max(MAX_ZONES).default([]),
  // Absent in plans persisted before this option was introduced.
  lateUpdates: z
    .enum([LateUpdates.UNSPECIFIED, LateUpdates.DROP, LateUpdates.CARRY, LateUpdates.DISCOUNT])
    .default(LateUpdates.DROP)
    .transform((chosen) => (chosen === LateUpdates.UNSPECIFIED ? LateUpdates.DROP : chosen)),
  // Absent in older plans. With such a plan, the edge controllers stop when the campaign finishes.
  controllersStay: z.boolean().default(false),
  task: Task.optional(),
  // An edge controller does not use the name, and may not know it.
  bestBy: z.string().max(64).optional(),
  podLimitBytes: positiveInt.optional(),
  tracksNodes: z.boolean().optional(),
  reading: z.string().max(MAX_READING_LENGTH).optional(),
  permit: z.object({ run: z.string().max(64), round: z.int().min(0) }).optional(),
  revision: z.int().min(0).optional(),
  evaluators: z
    .object({
      nodes: PlannedNodes,
      chooseRound: z.boolean(),
      mustImprove: z.boolean(),
      vacantProfiles: z.array(name).max(32),
    })
    .optional(),
})

const TaskPlanSchema = CampaignFields.extend({
  modelUid: z.union([uid, z.literal('')]),
  training: TaskTraining,
  evaluators: z.undefined('must be absent: a task has no evaluators').optional(),
  tiers: z.array(PlannedZone).max(0, 'must be empty: a task has no edge controllers').default([]),
  round: RoundPlan.refine(({ round }) => round === 1, 'must be round 1: a task has one round')
    .refine(({ enoughUpdates, probing }) => !enoughUpdates && !probing, 'cannot cut nodes off in a task')
    .optional(),
})
  .refine((plan) => getPlanType(plan).needsModel === (plan.modelUid !== ''), {
    path: ['modelUid'],
    error: 'must be set for an Evaluation task and empty for a Statistics task',
  })
  .refine((plan) => getPlanType(plan).trainer === recognizeEngine(plan.training.local), {
    path: ['training', 'local', 'trainer'],
    error: 'must be absent: a Statistics task runs no trainer',
  })

const TrainingPlanSchema = CampaignFields.superRefine(({ training, round }, context) => {
  const problem = round && validateUpdateCount(parseStrategy(training), round.minimumUpdates)
  if (problem) context.addIssue({ code: 'custom', path: ['round', 'minimumUpdates'], message: problem })
})
  .superRefine(({ training, round }, context) => {
    const strategy = parseStrategy(training)
    if (strategy.type !== 'FedBuff' || !round || round.minimumUpdates <= strategy.bufferSize) return
    const message = `is ${round.minimumUpdates}; must not exceed the FedBuff bufferSize of ${strategy.bufferSize}`
    context.addIssue({ code: 'custom', path: ['round', 'minimumUpdates'], message })
  })
  .refine(({ training, round }) => !round?.enoughUpdates || parseStrategy(training).type !== 'FedBuff', {
    path: ['round', 'enoughUpdates'],
    error: 'must be absent: with FedBuff, bufferSize closes a round',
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
  .superRefine((plan, context) => {
    for (const problem of validateProtection(plan, parseStrategy(plan.training)))
      context.addIssue({ code: 'custom', ...problem })
  })

const CampaignPlanSchema = z.looseObject({}).transform((plan, context): CheckedCampaignPlan => {
  const result = (plan['task'] === undefined ? TrainingPlanSchema : TaskPlanSchema).safeParse(plan)
  for (const { path, message } of result.error?.issues ?? [])
    context.addIssue({ code: 'custom', path, message })
  return result.data ?? z.NEVER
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

export type CheckedCampaignPlan = z.infer<typeof CampaignFields>
export { CampaignPlanSchema }

export const ModelPlanSchema = z.object({
  uid,
  namespace: name,
  name,
  /** Empty if the model has no source. */
  storageUri: z.string().max(2048),
  sourceRevision: z.int().min(0).optional(),
  sourceForce: z.boolean().optional(),
  sourceScaling: z.enum(SCALINGS).optional(),
  promotion: z.object({ allowedNamespaces: z.array(name).max(100) }).optional(),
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
      followers: z.object({ nodes: z.array(name).max(20_000) }).optional(),
    })
    .optional(),
  /** If absent, versions are not exported. */
  publishing: z
    .object({ storageUris: z.array(z.string().min(1).max(2048)).max(16), rolledOut: z.int().min(0) })
    .optional(),
  /** The EdgeModel's version history as JSON. Absent in plans that 0.2.0 and older stored. */
  history: z.string().max(MAX_JSON_LENGTH).optional(),
  /** Threads on which agents compute a prediction. If absent, 1. */
  threads: z.int().min(1).optional(),
  /** Absent in plans that 0.4.0 and older stored. */
  createdUnixMs: z.int().min(0).optional(),
  driftPeriodSeconds: z.int().min(1).optional(),
  driftLimit: z.number().gt(0).optional(),
  need: ReleaseNeed.optional(),
  agentImages: z.object({ releases: z.record(name, z.string().max(64)) }).optional(),
  conversions: z.object({ digests: z.record(name, z.string()) }).optional(),
  /** If absent, all versions are kept. */
  revisionHistoryLimit: z.int().min(0).optional(),
  quantization: z
    .object({ metric: z.string().max(64), worseByAtMost: z.number().min(0), offerUnevaluated: z.boolean() })
    .partial()
    .optional(),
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

const IMMUTABLE_FIELDS = ['namespace', 'name', 'modelUid', 'training', 'lateUpdates', 'task'] as const

/** Throws if the new plan changes a setting that the campaign's records depend on. */
export function assertSameCampaign(before: CheckedCampaignPlan, after: CheckedCampaignPlan): void {
  assertUnchanged(`campaign ${after.uid}`, IMMUTABLE_FIELDS, omitMutable(before), omitMutable(after))
}

/** An upgraded operator adds these fields to the plans of running campaigns. */
function omitMutable(plan: CheckedCampaignPlan): CheckedCampaignPlan {
  const { local, survey } = plan.training
  const omitted = {
    local: { ...local, evaluation: undefined },
    survey: survey && { ...survey, labels: undefined },
  }
  return { ...plan, training: { ...plan.training, ...omitted } }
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
