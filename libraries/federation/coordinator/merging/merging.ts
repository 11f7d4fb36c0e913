// Merges a round's committed updates into new parameters and strategy state. The only other input is the round's
// opening record, and its noise key under a Nodes guarantee. So a merge repeated after a crash is bit-identical.
import { float32File } from '#federation/aggregation/float32-file.ts'
import type { Kernels } from '#kernels/kernels.ts'
import { stalenessDiscount } from '#federation/aggregation/strategies/mean.ts'
import type { OpenReader } from '#federation/aggregation/reader.ts'
import {
  mergeUpdates,
  type AcceptedUpdate,
  type MergeOptions,
  type Sink,
} from '#federation/aggregation/merge.ts'
import { toUpdateRanges, maskRanges } from './local-parameters.ts'
import type { ResultRecord, SumRecord } from '../store/records.ts'
import type { BlobReference, BlobStore } from '../store/blobs.ts'
import type { Campaign } from '../campaign/campaign.ts'
import type { Round } from '../campaign/round.ts'
import { updateFilePath, uploadPath } from '../campaign/update-files.ts'
import { getNodesGuarantee } from '../plan/protection.ts'
import { limitSum, limitUpdate, type Influence } from './influence.ts'
import { adaptClipping, noiseSums, prepareNoise, type RoundNoise } from './private-merge.ts'
import { rebaseRunningState } from './running-state.ts'

export type Merged = Pick<ResultRecord, 'parameters' | 'state'>

export interface MergeContext {
  readonly blobs: BlobStore
  readonly kernels: Kernels
  /** Replaces the cryptographic generator. Only a simulation may set it, to be repeatable. */
  readonly createNoiseKey?: (() => Uint8Array) | undefined
}

export type CommittedRound = Pick<Round, 'number' | 'attempt' | 'commit'>

type Inputs = Omit<MergeOptions, 'write' | 'writeState'>

/** Writes the new parameters and the strategy's state vectors. Must be called inside `blobs.hold()`. */
export async function mergeRound(
  campaign: Campaign,
  round: Round,
  context: MergeContext,
): Promise<Merged & Pick<ResultRecord, 'nextClippingNorm'>> {
  const { blobs } = context
  const noise = await prepareNoise(campaign, round, context.createNoiseKey)
  const inputs = buildMergeInputs(campaign, round, context, noise)
  const names = campaign.strategy.serverState
  const state: Record<string, BlobReference> = {}
  // Nest the blob writers, so that a single pass over the updates writes every blob.
  const writeInto = async (sinks: readonly Sink[]): Promise<BlobReference> => {
    const name = names[sinks.length]
    if (name === undefined) {
      return blobs.write(async (write) => mergeUpdates({ ...inputs, write, writeState: sinks }))
    }
    let parameters: BlobReference | undefined
    state[name] = await blobs.write(async (write) => {
      parameters = await writeInto([...sinks, write])
    })
    if (!parameters) throw new Error('unreachable: the innermost blob is the parameters')
    return parameters
  }
  const parameters = await writeInto([])
  return { parameters, state, ...adaptClipping(campaign.plan, round, noise) }
}

function buildMergeInputs(
  campaign: Campaign,
  round: Round,
  context: MergeContext,
  noise: RoundNoise | undefined,
): Inputs {
  const { blobs, kernels } = context
  const { strategy, signal, start } = campaign
  const { base, learningRate, population, state } = round.attempt
  const { parameterCount, trainableCount } = getCounts(campaign, round)
  const updates = updatesToMerge(campaign, round, context)
  const vectors = strategy.serverState.map((name) => state[name]).filter((blob) => blob !== undefined)
  return {
    strategy,
    updates,
    kernels,
    signal,
    base: float32File(blobs.path(base.digest)),
    parameterCount,
    trainableCount,
    context: { round: round.number, participants: Math.max(population, updates.length), learningRate },
    ...(noise && { perturb: noiseSums(noise, { trainableCount, localRanges: start?.localRanges ?? [] }) }),
    // No state vector exists before the first merge. Afterwards, all of them exist.
    ...(vectors.length > 0 && { state: vectors.map(({ digest }) => float32File(blobs.path(digest))) }),
  }
}

function getCounts(
  { start, strategy }: Campaign,
  round: CommittedRound,
): { parameterCount: number; trainableCount: number; sections: number } {
  if (!start) throw new Error(`round ${round.number} was opened before its campaign started`)
  const parameterCount = round.attempt.base.size / Float32Array.BYTES_PER_ELEMENT
  return { parameterCount, trainableCount: start.trainableCount, sections: strategy.sections.length }
}

/** Returns one entry per update file: a direct upload or a zone sum. */
export function updatesToMerge(
  campaign: Campaign,
  round: CommittedRound,
  { blobs, kernels }: MergeContext,
): AcceptedUpdate[] {
  const { start, plan } = campaign
  if (!start || !round.commit) throw new Error(`round ${round.number} is not committed`)
  const counts = getCounts(campaign, round)
  const into = float32File(blobs.path(round.attempt.base.digest))
  const running = { start: start.trainableCount, end: counts.parameterCount }
  // Noise could make a variance negative, so under a Nodes guarantee the running state keeps its initial values.
  const isFrozen = getNodesGuarantee(plan) !== undefined && running.start < running.end
  const masked = toUpdateRanges([...start.localRanges, ...(isFrozen ? [running] : [])], counts)
  const getBasis = (trainedFrom: number): CommittedRound['attempt'] =>
    trainedFrom === round.number ? round.attempt : getRound(campaign, trainedFrom).attempt
  const direct = round.commit.updates.filter(({ through }) => through === undefined)
  const updates = direct.map(({ digest, trainedFrom = round.number, ...update }) => {
    const path = uploadPath(campaign.roundDirectory(trainedFrom), update.participant, digest)
    const bytes = campaign.codec.open(path, kernels)
    const from = trainedFrom === round.number ? undefined : openBase(campaign, trainedFrom, blobs)
    const open = from ? rebaseRunningState(bytes, { from, into, running }) : bytes
    const influence = limitUpdate(plan, getBasis(trainedFrom), update)
    return {
      ...update,
      ...weigh(campaign, influence, round.number - trainedFrom),
      open: maskRanges(open, masked),
    }
  })
  const sums = listSums(campaign, round).map(({ key, record, path, trainedFrom }) => {
    const influence = limitSum(plan, getBasis(trainedFrom), record)
    const bytes = float32File(path)
    const from = trainedFrom === round.number ? undefined : openBase(campaign, trainedFrom, blobs)
    const bases = from && { from, into, running, samples: influence.scale }
    const open = bases ? rebaseRunningState(bytes, bases) : bytes
    const weighed = weigh(campaign, influence, round.number - trainedFrom)
    return { participant: key, summed: true, ...weighed, open: maskRanges(open, masked) }
  })
  return [...updates, ...sums]
}

function weigh(
  { lateRule }: Campaign,
  { weight, factor }: Influence,
  staleness: number,
): Pick<AcceptedUpdate, 'samples' | 'staleness' | 'discount'> {
  const discount = lateRule?.isDiscounted ? stalenessDiscount(staleness) : 1
  return { samples: weight, staleness, discount: factor * discount }
}

/** Lists each committed sum once. A sum's key contains a slash, so it cannot collide with a node name. */
export function listSums(campaign: Campaign, { number, commit }: Pick<Round, 'number' | 'commit'>): Sum[] {
  const rounds = new Map<string, number>()
  for (const { through, trainedFrom = number } of commit?.updates ?? []) {
    if (through !== undefined) rounds.set(through, trainedFrom)
  }
  return [...rounds].map(([key, trainedFrom]) => {
    const round = campaign.rounds.get(trainedFrom)
    const record = round?.sums.get(key)
    if (!round || !record) throw new Error(`round ${trainedFrom} has no sum ${key}`)
    const path = updateFilePath(round.offerDirectory(key), record.digest)
    return { key, record, path, trainedFrom }
  })
}

interface Sum {
  readonly key: string
  readonly record: SumRecord
  readonly path: string
  readonly trainedFrom: number
}

function openBase(campaign: Campaign, number: number, blobs: BlobStore): OpenReader {
  return float32File(blobs.path(getRound(campaign, number).attempt.base.digest))
}

function getRound({ rounds, uid }: Campaign, number: number): Round {
  const round = rounds.get(number)
  if (!round)
    throw new Error(`an update was trained from round ${number} of campaign ${uid}, which no longer exists`)
  return round
}
