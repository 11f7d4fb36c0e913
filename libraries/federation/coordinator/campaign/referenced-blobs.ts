// Lists the blobs that a campaign still needs. Lagging nodes and late updates need earlier rounds' parameters. Only the
// newest strategy state is kept, because it is large. A finished campaign keeps only its final, its best and its last
// finite parameters.
import type { TrainerPlan } from '../planned-trainer.ts'
import type { CampaignFailureRecord, StartRecord } from '../store/records.ts'
import { findBestRound, findNewestResults } from '../summary/finished-rounds.ts'
import type { Round } from './round.ts'

interface Facts {
  readonly plan: TrainerPlan & { readonly finished: boolean; readonly bestBy?: string | undefined }
  readonly start: StartRecord | undefined
  readonly failure: CampaignFailureRecord | undefined
  readonly rounds: ReadonlyMap<number, Round>
  readonly current: Round | undefined
}
type Blob = { readonly digest: string } | undefined

/** Digests of the blobs that must not be garbage-collected. */
export function referencedBlobs(campaign: Facts): string[] {
  const { start } = campaign
  const always: Blob[] = start
    ? [...Object.values(start.graphs), { digest: start.baseDigest }, start.model]
    : []
  const all: Blob[] = isOver(campaign)
    ? [...getFinalBlobs(campaign), findBestRound(campaign)?.parameters]
    : getRunningBlobs(campaign)
  const lastFinite = findNewestResults(campaign)?.divergence?.lastFinite?.parameters
  return [...always, ...all, lastFinite].flatMap((blob) => blob?.digest ?? [])
}

/** A finished campaign still needs all parameters while its last committed round is being merged. */
function isOver({ plan, failure, current }: Facts): boolean {
  const isMerging = current?.commit !== undefined && current.result === undefined && failure === undefined
  return plan.finished && !isMerging
}

function getRunningBlobs({ start, rounds, current }: Facts): Blob[] {
  return [
    start?.parameters,
    ...getScoredBaseBlobs(start?.scoredBase),
    findNewestResults({ rounds })?.earlierBest?.parameters,
    ...[...rounds.values()].flatMap(getParameterBlobs),
    ...(current ? getStateBlobs(current) : []),
  ]
}

function getScoredBaseBlobs(base: StartRecord['scoredBase']): Blob[] {
  return base && 'graphs' in base ? [...Object.values(base.graphs), base.parameters, base.model] : []
}

function getFinalBlobs({ start, rounds }: Facts): Blob[] {
  const merged = [...rounds.values()].sort((a, b) => b.number - a.number).find(({ result }) => result)
  return [merged?.result?.parameters ?? start?.parameters]
}

function getParameterBlobs({ attempt, result }: Round): Blob[] {
  const deltas = [...(attempt.deltas ?? []), ...(result?.deltas ?? [])]
  return [attempt.base, attempt.published, result?.parameters, ...deltas.map(({ blob }) => blob)]
}

function getStateBlobs({ attempt, result }: Round): Blob[] {
  return [...Object.values(attempt.state), ...Object.values(result?.state ?? {})]
}
