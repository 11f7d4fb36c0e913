// Reads from the hub what a record lacks: the new rounds of the campaign's log, and its best round.
import type { Progress } from '#crds/campaign-record/build.ts'
import type { CampaignRecordSpec } from '#crds/campaign-record/campaign-record.ts'
import type { LoggedRound } from '#crds/round-summary/stored.ts'
import { getMinimumStride } from '#crds/campaign-record/thinning.ts'
import { toEvaluationStatus } from '../federated-round/status/evaluation.ts'
import type { HubClient } from '../hub-client/hub-client.ts'

type Hub = Pick<HubClient, 'getCampaign' | 'readRounds'>

export interface ProgressRequest {
  readonly uid: string
  /** Of the record. Users can edit a record's UID, so a campaign of another namespace counts as unknown. */
  readonly namespace: string | undefined
  readonly nowMs: number
  /** The class names of the EdgeModel, for the confusion matrix. */
  readonly classNames?: readonly string[] | undefined
  readonly previous?: CampaignRecordSpec | undefined
  /** The last chance to fill the gaps of `previous`. */
  readonly isFinal?: boolean
}

export async function readProgress(hub: Hub, request: ProgressRequest): Promise<Progress> {
  const { uid, nowMs, previous } = request
  // Rounds that finish after this call are left for the next write, so that `best` covers all that are returned.
  const {
    history,
    best,
    bestBy,
    bestByScores,
    heldOutChangedIn,
    namespace = request.namespace,
  } = await hub.getCampaign(uid)
  if (namespace !== request.namespace) return { nowMs, rounds: [] }
  const last = history[0]?.round ?? 0
  const recorded = previous?.roundCounts.finished ?? 0
  // A hub that was restored from a backup knows less than the record.
  if (last === 0 || last < recorded) return { nowMs, rounds: [] }
  const after = request.isFinal && hasGaps(previous) ? 0 : recorded
  const log = await readLog(hub, uid, { after, last, best: best?.round })
  if (!best || !bestBy) return { nowMs, ...log, heldOutChangedIn }
  return {
    nowMs,
    ...log,
    rounds: [...(await readThinned(hub, request, best.round, after)), ...log.rounds],
    best: {
      metricName: bestBy,
      ...(bestByScores && { chosenBy: 'Evaluators' }),
      evaluation: toEvaluationStatus(best, request.classNames),
    },
  }
}

/** Whether rounds are missing, or are known only from the status. */
export function hasGaps(record: CampaignRecordSpec | undefined): boolean {
  if (!record) return false
  return record.roundCounts.missing > 0 || record.rounds.some(({ startedAt }) => startedAt === undefined)
}

/** Skips rounds that no record would keep, so that memory does not grow with the length of the log. */
async function readLog(
  hub: Hub,
  uid: string,
  { after, last, best }: { after: number; last: number; best: number | undefined },
): Promise<Pick<Progress, 'rounds' | 'skipped'>> {
  const stride = getMinimumStride(last)
  const rounds: LoggedRound[] = []
  const skipped: number[] = []
  for (let position = after; position < last;) {
    const page = (await hub.readRounds(uid, position)).filter(
      ({ round }) => round > position && round <= last,
    )
    for (const entry of page) {
      const isPinned = rounds.length === 0 || entry.round === best || entry.round === last
      if (isPinned || entry.round % stride === 0) rounds.push(entry)
      else skipped.push(entry.round)
    }
    position = page.at(-1)?.round ?? last
  }
  return { rounds, skipped: { rounds: skipped, stride } }
}

/** After a change of until.metric, the best round can be one that the record has already dropped. */
async function readThinned(
  hub: Hub,
  { uid, previous }: ProgressRequest,
  wanted: number,
  after: number,
): Promise<LoggedRound[]> {
  if (wanted > after || previous?.rounds.some(({ round }) => round === wanted)) return []
  return (await hub.readRounds(uid, wanted - 1)).filter(({ round }) => round === wanted)
}
