// Decides whether an EdgeModel is due for retraining, which copies a finished campaign. Pure. All state is in the
// cluster: a copy is named after its due time, and the status keeps that time until the copy is observed. So no copy is
// created twice, and several missed schedule times produce only one copy.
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

/** Number of finished copies kept for inspection. */
const KEPT_COPIES = 3

const DAY_MS = 86_400_000
/** The minimum lets a new copy reach the cache. The maximum covers clock jumps and drift, which sends no event. */
const WAIT_MS = { least: 1_000, most: 3_600_000 }

export interface Retraining {
  status: RetrainingStatus
  facts: ConditionFacts[]
  actions: Action[]
  /** Delay until the next reconcile. */
  againMs: number
}

type Spec = NonNullable<EdgeModelSpec['retraining']>
type Last = NonNullable<RetrainingStatus['last']>

interface Outlook {
  /** The next scheduled time. */
  nextMs?: number | undefined
  /** A copy that is due and does not exist yet. */
  due?: { timeMs: number; reason: string }
  /** A scheduled copy that was skipped. */
  skipped?: Last
}

/** Returns undefined without spec.retraining. @param serving number of nodes that should serve the model */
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
  if (!original) return not('CampaignNotFound', `FederatedRound "${name}" not found`)
  const trained = original.spec.modelRef.name
  if (trained !== model)
    return not('CampaignOfOtherModel', `FederatedRound "${name}" trains the EdgeModel "${trained}"`)
  const rule = ruleOf(spec)
  const problem =
    rule && (cronProblem(rule) ?? (timeAfter(rule, 0) ? undefined : `${textOf(rule)} never fires`))
  if (problem) return not('ScheduleUnusable', problem)
  const causes = [...(rule ? [textOf(rule)] : []), ...(spec.drift ? ['drift'] : [])]
  return { status: 'True', reason: 'RetrainingReady', message: `triggered by ${causes.join(', and by ')}` }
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
    const message = `FederatedRound "${running.name}" has not finished`
    return { nextMs, skipped: { time: timestamp(awaitedMs), message } }
  }
  const today = now - (now % DAY_MS)
  const isWanted = drift?.status === 'True' && !running && !isMade(today)
  return { nextMs, ...(isWanted && { due: { timeMs: today, reason: drift.message } }) }
}

/** Ignores a stored time that does not match the current schedule. */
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

/** Returns the newest entry; the first one wins a tie. */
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

/** Returns one event for each copy that was created or skipped. */
export function retrainingEvents(
  before: RetrainingStatus | undefined,
  after: RetrainingStatus | undefined,
): EventFact[] {
  const last = after?.last
  if (!last || last.time === before?.last?.time) return []
  const { federatedRound, message, time } = last
  return [
    federatedRound === undefined
      ? { type: 'Normal', reason: 'RetrainingSkipped', note: `skipped retraining at ${time}: ${message}` }
      : { type: 'Normal', reason: 'RetrainingStarted', note: `${federatedRound}: ${message}` },
  ]
}
