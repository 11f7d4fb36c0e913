// Whether an EdgeModel trains again by itself now: then it copies an ended campaign. Pure. What was done stands in the cluster: a copy
// is named after the time when it was due, and the status keeps that time until the copy was seen. So no copy is made twice, and of times
// that passed while nobody looked only one counts.
import type { EdgeModelSpec } from '#crds/edge-model.ts'
import type { RetrainingStatus } from '#crds/retraining.ts'
import type { ConditionFacts, Verdict } from '#operator/conditions.ts'
import { timestamp } from '#operator/conditions.ts'
import { cronProblem, timeAfter } from '#operator/cron.ts'
import type { CronRule } from '#operator/cron.ts'
import type { EventFact } from '#operator/events.ts'
import { copyName, copyOf } from './campaign-copy.ts'
import type { Action, CampaignView, Observation } from './decision.ts'
import { driftOf } from './drift.ts'

/** Ended copies that stay for people to look at. */
const KEPT_COPIES = 3

const DAY_MS = 86_400_000
/** A copy that was made is seen a moment later. The wall clock may jump, and the hub does not say when answers have changed. */
const WAIT_MS = { least: 1_000, most: 3_600_000 }

export interface Retraining {
  status: RetrainingStatus
  facts: ConditionFacts[]
  actions: Action[]
  /** When to look again. */
  againMs: number
}

type Spec = NonNullable<EdgeModelSpec['retraining']>
type Last = NonNullable<RetrainingStatus['last']>

interface Outlook {
  /** The time of the schedule that is awaited. */
  nextMs?: number | undefined
  /** A copy that should be there by now. */
  due?: { timeMs: number; reason: string }
  /** One that could not be made. */
  skipped?: Last
}

/** Undefined without spec.retraining. @param serving how many nodes should serve the model */
export function retrainingOf(seen: Observation, serving: number): Retraining | undefined {
  const { model, campaigns, now } = seen
  const spec = model.spec.retraining
  if (!spec) return undefined
  const drift = driftOf(seen, serving)
  const original = campaigns.find(({ name }) => name === spec.federatedRoundRef.name)
  const ready = readiness(spec, original, model.name)
  const actions = deletions(spec, campaigns)
  let outlook: Outlook = {}
  if (original && ready.status === 'True') {
    outlook = outlookOf(seen, { spec, original, drift: drift?.fact })
    const { due } = outlook
    const copy = due && { name: copyName(original.name, due.timeMs), reason: due.reason }
    if (copy) actions.push({ kind: 'createCampaign', campaign: copyOf(original, model, copy) })
  }
  const { nextMs, skipped } = outlook
  const last = latest([model.status?.retraining?.last, newestCopy(campaigns), skipped])
  return {
    status: {
      ...(nextMs !== undefined && { nextTime: timestamp(nextMs) }),
      ...(drift?.nodes !== undefined && { driftedNodes: drift.nodes }),
      ...(last && { last }),
    },
    facts: [{ type: 'RetrainingReady', ...ready }, ...(drift ? [drift.fact] : [])],
    actions,
    againMs: Math.min(Math.max((nextMs ?? Infinity) - now, WAIT_MS.least), WAIT_MS.most),
  }
}

function readiness(spec: Spec, original: CampaignView | undefined, model: string): Verdict {
  const { name } = spec.federatedRoundRef
  const not = (reason: Verdict['reason'], message: string): Verdict => ({ status: 'False', reason, message })
  if (!original) return not('CampaignNotFound', `there is no FederatedRound "${name}"`)
  const trained = original.spec.modelRef.name
  if (trained !== model)
    return not('CampaignOfOtherModel', `FederatedRound "${name}" trains the EdgeModel "${trained}"`)
  const rule = ruleOf(spec)
  const problem =
    rule && (cronProblem(rule) ?? (timeAfter(rule, 0) ? undefined : `${textOf(rule)} never comes`))
  if (problem) return not('ScheduleUnusable', problem)
  const causes = [...(rule ? [textOf(rule)] : []), ...(spec.drift ? ['drift'] : [])]
  return { status: 'True', reason: 'RetrainingReady', message: `by ${causes.join(', and by ')}` }
}

function outlookOf(
  { model, campaigns, now }: Observation,
  { spec, original, drift }: { spec: Spec; original: CampaignView; drift: ConditionFacts | undefined },
): Outlook {
  const isMade = (timeMs: number) => campaigns.some(({ name }) => name === copyName(original.name, timeMs))
  const running = campaigns.find(
    (campaign) => campaign.spec.modelRef.name === model.name && !campaign.hasEnded && !campaign.deleting,
  )
  const rule = ruleOf(spec)
  const nextMs = rule && timeAfter(rule, now)
  const awaitedMs = Date.parse(model.status?.retraining?.nextTime ?? '')
  if (rule && isDue(rule, awaitedMs, now) && !isMade(awaitedMs)) {
    if (!running) return { nextMs: awaitedMs, due: { timeMs: awaitedMs, reason: textOf(rule) } }
    const message = `FederatedRound "${running.name}" has not ended`
    return { nextMs, skipped: { time: timestamp(awaitedMs), message } }
  }
  const today = now - (now % DAY_MS)
  const isWanted = drift?.status === 'True' && !running && !isMade(today)
  return { nextMs, ...(isWanted && { due: { timeMs: today, reason: drift.message } }) }
}

/** A time that was awaited by another schedule does not count. */
function isDue(rule: CronRule, awaitedMs: number, now: number): boolean {
  return awaitedMs <= now && timeAfter(rule, awaitedMs - 1_000) === awaitedMs
}

function ruleOf({ schedule, timeZone }: Spec): CronRule | undefined {
  return schedule === undefined ? undefined : { schedule, timeZone }
}

const textOf = ({ schedule, timeZone }: CronRule): string => `schedule "${schedule}" in ${timeZone}`

function newestCopy(campaigns: readonly CampaignView[]): Last | undefined {
  return latest(
    campaigns.flatMap(({ name, createdAt, copiedFor }) =>
      copiedFor === undefined ? [] : { time: timestamp(createdAt), federatedRound: name, message: copiedFor },
    ),
  )
}

/** Of equals the first. */
function latest(copies: readonly (Last | undefined)[]): Last | undefined {
  return copies.reduce((last, copy) => (copy && (!last || copy.time > last.time) ? copy : last), undefined)
}

function deletions({ federatedRoundRef }: Spec, campaigns: readonly CampaignView[]): Action[] {
  return campaigns
    .filter(
      ({ copiedFor, hasEnded, name }) =>
        copiedFor !== undefined && hasEnded && name !== federatedRoundRef.name,
    )
    .sort((a, b) => b.createdAt - a.createdAt)
    .slice(KEPT_COPIES)
    .filter(({ deleting }) => !deleting)
    .map(({ name, uid }) => ({ kind: 'deleteCampaign', name, uid }))
}

/** One event for each copy that was made or left out. */
export function retrainingEvents(
  before: RetrainingStatus | undefined,
  after: RetrainingStatus | undefined,
): EventFact[] {
  const last = after?.last
  if (!last || last.time === before?.last?.time) return []
  const { federatedRound, message, time } = last
  return [
    federatedRound === undefined
      ? { type: 'Normal', reason: 'RetrainingSkipped', note: `no campaign at ${time}: ${message}` }
      : { type: 'Normal', reason: 'RetrainingStarted', note: `${federatedRound}: ${message}` },
  ]
}
