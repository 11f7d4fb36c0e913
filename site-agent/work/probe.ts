// Answers `tributary preflight` within the limits of the policy.
import { MAX_SITE_MESSAGE, type SiteProbe, type SiteProbeAnswer } from '#federation/sites/documents.ts'
import { PreflightResult } from '#federation/wire/reports/preflight.ts'
import { tryParseJson } from '#util/attempt.ts'
import type { ProcessExit } from '#util/process/container-process.ts'
import { truncate } from '#util/text/shorten.ts'
import { limitText } from '../disclosure/wording.ts'
import type { SitePolicy } from '../policy.ts'
import { Refusal } from '../refusal.ts'
import { openDatasets } from '../review/label-log.ts'
import { findDatasetPolicy } from '../review/rules.ts'
import type { SitePaths } from '../state.ts'
import { type HubJob, toWording } from './jobs.ts'

type ProbeRefusal = { refusal: string; isMissing: boolean }

export async function toProbeJob(
  probe: SiteProbe,
  policy: SitePolicy,
  paths: SitePaths,
): Promise<HubJob | ProbeRefusal> {
  try {
    const admit = (name: string) => findDatasetPolicy(policy, name, ['Preflight'])
    const { dataset, log, files } = await openDatasets(probe, admit)
    // Whether the samples fit is an answer about the data, and it has no noise.
    const isProtected = [dataset, log?.policy ?? dataset].some(
      ({ budget, person, require }) => (budget ?? person) !== undefined || Object.keys(require).length > 0,
    )
    if (isProtected && probe.request.depth === 'Samples')
      return {
        refusal: "the site's policy protects the data set, so preflight may not read its samples",
        isMissing: false,
      }
    return { kind: 'probe', files, request: probe.request, wording: toWording(policy, paths, files) }
  } catch (error) {
    if (!(error instanceof Refusal)) throw error
    const isMissing = policy.datasets.get(probe.dataset)?.allow.includes('Preflight') ?? true
    return { refusal: truncate(error.message, MAX_SITE_MESSAGE), isMissing }
  }
}

export function toProbeAnswer(
  id: string,
  job: HubJob | ProbeRefusal,
  exit: ProcessExit | undefined,
): SiteProbeAnswer | undefined {
  if ('refusal' in job) return { id, ...job }
  if (!exit) return undefined
  const { data: result } = PreflightResult.safeParse(tryParseJson(exit.message))
  if (!result) return { id, refusal: `the site's probe exited with code ${exit.exitCode}` }
  return {
    id,
    result: { ...result, dataError: result.dataError && limitText(result.dataError, job.wording) },
  }
}
