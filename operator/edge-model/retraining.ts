// Decides when to retrain an EdgeModel. Retraining copies a finished campaign. The copy is named after its due time,
// and the status keeps that time until the copy exists. Retries and missed runs thus create no extra copies.
import type { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import type { RetrainingStatus } from '#crds/edge-model/retraining.ts'
import { publishesModel, getCampaignType } from '#crds/federated-round/spec-access.ts'
import { modelProblem } from '#crds/problems/problems.ts'
import { findMinRowsInSpec } from '#federation/privacy/min-rows.ts'
import type { ConditionInput, ConditionState } from '../runtime/conditions.ts'
import { formatTimestamp } from '../runtime/conditions.ts'
import { validateCronRule, nextRunAfter } from '#util/cron/cron.ts'
import type { CronRule } from '#util/cron/cron.ts'
import type { StatusEvent } from '../runtime/status-events.ts'
import { getCopyName, buildCampaignCopy } from './campaign-copy.ts'
import type { Action, CampaignView, Observation } from './types.ts'
import { evaluateDrift } from './drift.ts'
import { hasWeightsOnly, needsPredictions } from './weights-only.ts'

const MAX_FINISHED_COPIES = 3

const DAY_SECONDS = 86_400
/** `least` gives a new copy time to reach the cache. `most` limits how long clock jumps go unnoticed. */
const REQUEUE_MS = { least: 1_000, most: 3_600_000 }
/** The hub announces no change of a drift score, and a copy should start within a minute. */
const DRIFT_POLL_MS = 20_000

export interface Retraining {
  status: RetrainingStatus
  facts: ConditionInput[]
  actions: Action[]
  requeueMs: number
}

type Spec = NonNullable<EdgeModelSpec['retraining']>
type Last = NonNullable<RetrainingStatus['last']>

interface ScheduleState {
  nextMs?: number | undefined
  /** A copy that is due and does not exist yet. */
  due?: { timeMs: number; reason: string }
  skipped?: Last
}

/** Returns undefined without spec.retraining. */
export function planRetraining(observed: Observation, servingCount: number): Retraining | undefined {
  const { model, campaigns, now } = observed
  const spec = model.spec.retraining
  if (!spec) return undefined
  const drift = evaluateDrift(observed, servingCount)
  const original = campaigns.find(({ name }) => name === spec.federatedRoundRef.name)
  const ready = evaluateTriggers(spec, observed) ?? evaluateReadiness(spec, original, model.name)
  const actions = pruneOldCopies(spec, campaigns)
  let scheduleState: ScheduleState = {}
  if (original && ready.status === 'True') {
    scheduleState = evaluateSchedule(observed, { spec, original, drift: drift?.fact })
    const { due } = scheduleState
    const copy = due && { name: getCopyName(original.name, due.timeMs), reason: due.reason }
    if (copy) actions.push({ kind: 'createCampaign', campaign: buildCampaignCopy(original, model, copy) })
  }
  const { nextMs, skipped } = scheduleState
  const last = pickNewest([model.status?.retraining?.last, findNewestCopy(campaigns), skipped])
  return {
    status: {
      ...(nextMs !== undefined && { nextTime: formatTimestamp(nextMs) }),
      ...(drift?.nodes !== undefined && { driftedNodes: drift.nodes }),
      ...(last && { last }),
    },
    facts: [{ type: 'RetrainingReady', ...ready }, ...(drift ? [drift.fact] : [])],
    actions,
    requeueMs: Math.min(
      Math.max((nextMs ?? Infinity) - now, REQUEUE_MS.least),
      drift ? DRIFT_POLL_MS : REQUEUE_MS.most,
    ),
  }
}

function evaluateTriggers({ schedule }: Spec, observed: Observation): ConditionState | undefined {
  if (schedule !== undefined || !hasWeightsOnly(observed)) return undefined
  return needsPredictions('False', 'drift never starts a campaign: set spec.retraining.schedule instead')
}

function evaluateReadiness(spec: Spec, original: CampaignView | undefined, model: string): ConditionState {
  const { name } = spec.federatedRoundRef
  const notReady = (reason: ConditionState['reason'], message: string): ConditionState => ({
    status: 'False',
    reason,
    message,
  })
  if (!original) return { status: 'False', ...modelProblem('CampaignNotFound', name) }
  if (!publishesModel(original.spec)) {
    const message = `FederatedRound "${name}" has task.type ${getCampaignType(original.spec).task} and trains no model`
    return notReady('CampaignOfOtherModel', message)
  }
  const trained = original.spec.modelRef.name
  if (trained !== model)
    return notReady('CampaignOfOtherModel', `FederatedRound "${name}" trains the EdgeModel "${trained}"`)
  const conflict = findMinRowsInSpec(original.spec)
  if (conflict !== undefined) return { status: 'False', ...modelProblem('PrivacyConflict', name, conflict) }
  const rule = toCronRule(spec)
  const problem =
    rule &&
    (validateCronRule(rule) ?? (nextRunAfter(rule, 0) ? undefined : `${formatSchedule(rule)} never fires`))
  if (problem) return notReady('ScheduleUnusable', problem)
  const causes = [...(rule ? [formatSchedule(rule)] : []), ...(spec.drift ? ['drift'] : [])]
  const message = `triggered by ${causes.join(', and by ')}${describeSpending(original)}`
  return { status: 'True', reason: 'RetrainingReady', message }
}

function describeSpending({ spec: { privacy, dataset } }: CampaignView): string {
  if (!privacy?.guarantee) return ''
  return `; each copy spends up to epsilon ${privacy.guarantee.epsilon} of data set ${dataset} again, and only a PrivacyBudget limits the total`
}

function evaluateSchedule(
  { model, campaigns, now }: Observation,
  { spec, original, drift }: { spec: Spec; original: CampaignView; drift: ConditionInput | undefined },
): ScheduleState {
  const hasCopy = (timeMs: number) =>
    campaigns.some(({ name }) => name === getCopyName(original.name, timeMs))
  const running = campaigns.find(
    ({ spec: each, hasEnded, deleting }) =>
      publishesModel(each) && each.modelRef.name === model.name && !hasEnded && !deleting,
  )
  const rule = toCronRule(spec)
  const nextMs = rule && nextRunAfter(rule, now)
  const scheduledMs = Date.parse(model.status?.retraining?.nextTime ?? '')
  if (rule && isDue(rule, scheduledMs, now) && !hasCopy(scheduledMs)) {
    if (!running) return { nextMs: scheduledMs, due: { timeMs: scheduledMs, reason: formatSchedule(rule) } }
    const message = `FederatedRound "${running.name}" has not finished`
    return { nextMs, skipped: { time: formatTimestamp(scheduledMs), message } }
  }
  const timeMs = getPeriodStart(spec, now)
  const isDriftCopyDue = drift?.status === 'True' && !running && !hasCopy(timeMs)
  return { nextMs, ...(isDriftCopyDue && { due: { timeMs, reason: drift.message } }) }
}

/** A period has at least a minute, so each one gives its copy another name. */
function getPeriodStart({ drift }: Spec, now: number): number {
  return now - (now % ((drift?.periodSeconds ?? DAY_SECONDS) * 1000))
}

/** Ignores a stored time that does not match the current schedule. */
function isDue(rule: CronRule, scheduledMs: number, now: number): boolean {
  return scheduledMs <= now && nextRunAfter(rule, scheduledMs - 1_000) === scheduledMs
}

function toCronRule({ schedule, timeZone }: Spec): CronRule | undefined {
  return schedule === undefined ? undefined : { schedule, timeZone }
}

const formatSchedule = ({ schedule, timeZone }: CronRule): string => `schedule "${schedule}" in ${timeZone}`

function findNewestCopy(campaigns: readonly CampaignView[]): Last | undefined {
  return pickNewest(
    campaigns.flatMap(({ name, createdAt, copiedFor }) =>
      copiedFor === undefined
        ? []
        : { time: formatTimestamp(createdAt), federatedRound: name, message: copiedFor },
    ),
  )
}

/** Returns the newest entry; the first one wins a tie. */
function pickNewest(copies: readonly (Last | undefined)[]): Last | undefined {
  return copies.reduce((last, copy) => (copy && (!last || copy.time > last.time) ? copy : last), undefined)
}

function pruneOldCopies({ federatedRoundRef }: Spec, campaigns: readonly CampaignView[]): Action[] {
  return campaigns
    .filter(
      ({ copiedFor, hasEnded, name }) =>
        copiedFor !== undefined && hasEnded && name !== federatedRoundRef.name,
    )
    .sort((a, b) => b.createdAt - a.createdAt)
    .slice(MAX_FINISHED_COPIES)
    .filter(({ deleting }) => !deleting)
    .map(({ name, uid }) => ({ kind: 'deleteCampaign', name, uid }))
}

/** Returns one event for each copy that was created or skipped. */
export function retrainingEvents(
  before: RetrainingStatus | undefined,
  after: RetrainingStatus | undefined,
): StatusEvent[] {
  const last = after?.last
  if (!last || last.time === before?.last?.time) return []
  const { federatedRound, message, time } = last
  return [
    federatedRound === undefined
      ? { type: 'Normal', reason: 'RetrainingSkipped', note: `skipped retraining at ${time}: ${message}` }
      : { type: 'Normal', reason: 'RetrainingStarted', note: `${federatedRound}: ${message}` },
  ]
}
