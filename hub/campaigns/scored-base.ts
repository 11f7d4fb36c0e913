// A campaign that replaces its model starts from parameters that say nothing about the base version. Its nodes
// therefore score that version with graphs of its own, as an Evaluation task would.
import { getPlanType } from '#federation/campaign-types.ts'
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import type { StartRecord } from '#federation/coordinator/store/records.ts'
import { getErrorMessage } from '#util/errors.ts'
import { raceAbort } from '#util/sleep.ts'
import { getBaseSettings } from '../campaign-types/index.ts'
import { putGraphs } from './put-graphs.ts'
import { isSystemError } from './system-error.ts'
import type { BaseVersion } from './survey-phase.ts'
import type { MergeStepContext } from '../campaign-types/hub-type.ts'

interface Context extends Pick<MergeStepContext, 'blobs' | 'compiler'> {
  readonly baseVersion: (modelUid: string, wanted: number) => BaseVersion | undefined
}

/** A version that does not compile only lacks its score, and never fails the campaign. */
export async function compileScoredBase(campaign: Campaign, context: Context): Promise<void> {
  const { plan, start, failure, signal } = campaign
  if (!start || start.scoredBase || failure || plan.finished) return
  if (!getPlanType(plan).replacesModel) return
  await context.blobs.hold(async () => {
    const scoredBase = await compile(campaign, start, context).catch((error: unknown) => {
      signal.throwIfAborted()
      if (isSystemError(error)) throw error
      return { problem: getErrorMessage(error) }
    })
    await campaign.locked(() => campaign.saveStart({ ...start, scoredBase }))
  })
  campaign.changed()
}

async function compile(
  { plan, signal }: Campaign,
  { baseVersion: version, baseDigest, survey }: StartRecord,
  { blobs, compiler, baseVersion }: Context,
): Promise<StartRecord['scoredBase']> {
  const base = baseVersion(plan.modelUid, version)
  const data = base?.version === version ? base.unlearnt : undefined
  // With the campaign's scales, both losses have the same unit.
  const scales = data !== undefined &&
    survey && { survey: { data, columns: survey.columns, labels: survey.labels?.columns } }
  const settings = { ...getBaseSettings(plan), ...scales }
  const compiled = await raceAbort(compiler.compile(blobs.path(baseDigest), settings, signal), signal)
  return {
    graphs: await putGraphs(blobs, compiled),
    parameters: await blobs.put(compiled.parameters),
    ...(compiled.model && { model: await blobs.put(compiled.model) }),
  }
}

/** The file from which an evaluator's site compiles the base version, if it is not the version's own. */
export function getScoredModel(start: StartRecord | undefined): StartRecord['model'] {
  return start?.scoredBase && 'model' in start.scoredBase ? start.scoredBase.model : undefined
}
