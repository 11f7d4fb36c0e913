// The merge of every type whose update is a change of the model's parameters.
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import type { Round } from '#federation/coordinator/campaign/round.ts'
import { chooseDeltaBase } from '#federation/coordinator/merging/delta-base.ts'
import { type MergedWithDeltas, withDeltas, withoutDeltas } from '#federation/coordinator/merging/deltas.ts'
import { mergeRound, type Merged } from '#federation/coordinator/merging/merging.ts'
import { raceAbort } from '#util/sleep.ts'
import type { MergeStepContext, MergeResult } from './hub-type.ts'

export async function mergeParameters(
  campaign: Campaign,
  round: Round,
  context: MergeStepContext,
): Promise<MergeResult> {
  const { parameters, state, ...clipping } = await mergeRound(campaign, round, context)
  return { ...(await addDeltas(campaign, { parameters, state }, round, context)), ...clipping }
}

/** Adds download deltas to the merged parameters. If that fails, the round continues without deltas. */
async function addDeltas(
  campaign: Campaign,
  merged: Merged,
  round: Round,
  context: MergeStepContext,
): Promise<MergedWithDeltas> {
  const { uid, start, signal, download } = campaign
  const origin = chooseDeltaBase(campaign, round, context.published(campaign))
  const deltaContext = { ...context, tensors: start?.tensors ?? [], signal }
  try {
    return await raceAbort(withDeltas(merged, download, origin, deltaContext), signal)
  } catch (error) {
    signal.throwIfAborted()
    const details = { err: error, campaign: uid, round: round.number }
    context.logger.warn(details, 'failed to compute parameter delta; nodes will download full parameters')
    return withoutDeltas(merged, origin)
  }
}
