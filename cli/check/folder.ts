// Takes a campaign folder through the steps that precede the first round of `tributary run`.
import { getErrorMessage } from '#util/errors.ts'
import {
  type CampaignFolder,
  type FolderManifests,
  listDataDirs,
  readCampaignFolder,
  readFolderManifests,
  readModelSources,
} from '#local/folder/campaign-folder.ts'
import { findCampaignModel } from '#local/folder/campaign-model.ts'
import { listMissingStandIns } from '#local/folder/download-models.ts'
import { InvalidFolderError } from '#local/folder/errors.ts'
import { findMissingEvaluators, listEvaluatorProfiles } from '#local/folder/evaluators.ts'
import { readPrograms } from '#local/folder/programs.ts'
import { validateReferences } from '#local/folder/references.ts'
import { listNamedSites } from '#local/folder/sites.ts'
import { runsUserCode } from '#local/folder/trainers.ts'
import { blocksRun, type StartFinding, toAdvice, toBlocker } from '#start-check/finding.ts'
import type { StartOptions } from '#start-check/start.ts'
import { describeOutdatedSchema } from '../new/editor-schema.ts'

export interface FolderReport {
  readonly path: string
  /** Whether every campaign would start, as far as that was checked. */
  readonly wouldStart: boolean
  /** The command that starts the run. */
  readonly command: readonly string[]
  /** The names of the campaigns that would start. Absent if an error kept the check from reaching them. */
  readonly starting?: readonly string[]
  readonly findings: readonly StartFinding[]
}

export interface CheckOptions extends Partial<Omit<StartOptions, 'now'>> {
  /** Manifests to check instead of the folder's files. */
  readonly manifests?: FolderManifests
}

/** The folder's manifests must be valid. Never throws, because findings must not change the exit status. */
export async function checkFolder(
  path: string,
  now: number,
  { isQuick = false, onJudged = () => undefined, withoutData: known, manifests: given }: CheckOptions = {},
): Promise<FolderReport> {
  const findings: StartFinding[] = []
  const attempt = async <Result>(step: () => Promise<Result>): Promise<Result | undefined> =>
    await step().catch((error: unknown) => {
      const found =
        error instanceof InvalidFolderError ? error.findings : [{ message: getErrorMessage(error) }]
      findings.push(...found.map((finding) => toBlocker({ file: path, ...finding })))
      return undefined
    })
  const manifests = given ?? (await readFolderManifests(path))
  const { place, found, others, duplicates } = manifests
  const hasPrograms = ((await attempt(() => readPrograms(path))) ?? []).length > 0
  findings.push(...[...duplicates, ...validateReferences(path, found, hasPrograms)].map(toBlocker))
  for (const model of found.models) await attempt(() => readModelSources([model], others, [place, path]))
  const sites = await attempt(() => Promise.resolve().then(() => findRemoteSites(path, found)))
  const reading = { serve: hasPrograms, virtual: sites, manifests }
  const folder = findings.length > 0 ? undefined : await attempt(() => readCampaignFolder(path, reading))
  const withoutData = known ?? explainMissingData(sites, hasPrograms)
  const starting =
    folder && (await attempt(() => checkCampaigns(folder, { now, withoutData, isQuick, onJudged }, findings)))
  // A folder for sites is not run locally.
  if (folder && !sites) findings.push(...findMissingEvaluators(path, folder).map(toAdvice))
  const outdated = await attempt(() => Promise.resolve().then(() => describeOutdatedSchema(path)))
  if (outdated !== undefined) findings.push({ kind: 'Advice', file: path, message: outdated })
  const flags = [
    ...(found.rounds.some(runsUserCode) ? ['--allow-trainer'] : []),
    ...(hasPrograms ? ['--allow-programs'] : []),
  ]
  // Campaigns that share a model or data have the same findings.
  const unique = [...new Map(findings.map((each) => [JSON.stringify(each), each])).values()]
  const command = sites ? ['kubectl', 'apply', '-k', path] : ['tributary', 'run', path, ...flags]
  return {
    path,
    wouldStart: !findings.some(blocksRun),
    command,
    ...(starting && { starting }),
    findings: unique,
  }
}

/** Returns the selected sites, unless the folder has data of its own. */
function findRemoteSites(path: string, found: FolderManifests['found']): string[] | undefined {
  const evaluating = listEvaluatorProfiles(found)
  const sites = listNamedSites(found.profiles.filter((profile) => !evaluating.includes(profile)))
  return sites.length > 0 && listDataDirs(path).size === 0 ? sites : undefined
}

function explainMissingData(sites: readonly string[] | undefined, hasPrograms: boolean): string | undefined {
  if (sites) return 'it is at the sites'
  return hasPrograms ? "the folder's programs may provide it" : undefined
}

/** Adds to `findings`, and returns the names of the campaigns that would start. */
async function checkCampaigns(
  folder: CampaignFolder,
  options: StartOptions,
  findings: StartFinding[],
): Promise<string[]> {
  // A repository without data never gets here, and loads neither the readers nor the operator's rules.
  const [{ validateCampaigns }, { readTestSets }, { checkStart }, { checkModel }] = await Promise.all([
    import('../run/validate.ts'),
    import('../run/test-results.ts'),
    import('#start-check/start.ts'),
    import('#start-check/check-model.ts'),
  ])
  const errors = [...listMissingStandIns(folder), ...(await validateCampaigns(folder, true))]
  if (errors.length > 0) throw new InvalidFolderError(errors)
  const { now, isQuick } = options
  const starting: string[] = []
  for (const round of folder.rounds) {
    const own = await checkStart(folder, round, options)
    if (!own.some(blocksRun)) starting.push(round.metadata.name)
    findings.push(...own)
  }
  const used = new Set(folder.rounds.map((round) => findCampaignModel(folder, round)))
  for (const model of folder.models.filter((each) => !used.has(each)))
    findings.push(...(await checkModel(folder, model, { now })).findings)
  // A misspelled column is missing from the test set too, and is reported once.
  const tests = starting.length > 0 && !isQuick ? await readTestSets(folder) : []
  for (const { table, warnings } of tests.values())
    if (!table) findings.push(...warnings.map((message) => toAdvice({ file: folder.path, message })))
  return findings.some(({ reason }) => reason === 'ModelRefused') ? [] : starting
}
