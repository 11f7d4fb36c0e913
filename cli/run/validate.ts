// The checks that precede a run. `tributary check` makes them too.
import type { CampaignFolder } from '#local/folder/campaign-folder.ts'
import { InvalidFolderError } from '#local/folder/errors.ts'
import { type Finding, formatFinding } from '#local/folder/finding.ts'
import { validateNotSuspended } from '#local/folder/references.ts'
import { validateCandidates } from '#simulation/candidates.ts'
import { isBlocker, type StartFinding } from '#start-check/finding.ts'
import { checkStart } from '#start-check/start.ts'
import { readTestSets, type TestSets } from './test-results.ts'
import { findMissingTrainers, validateTrainers } from './trainers.ts'

/** Returns the errors that make the folder invalid. */
export async function validateCampaigns(
  folder: CampaignFolder,
  allowsTrainer: boolean,
): Promise<(string | Finding)[]> {
  return [
    // It comes first because it causes the built-in engine's complaints about the data set.
    ...(await findMissingTrainers(folder)),
    ...folder.rounds.flatMap((round) => [
      ...validateNotSuspended(round),
      ...validateCandidates(folder, round),
    ]),
    ...validateTrainers(folder, allowsTrainer),
  ]
}

/**
 * Reads the test sets, and returns a warning for each campaign and node that will fail. If no campaign can start, the
 * error is not an InvalidFolderError, because the exit status is that of a failed campaign.
 */
export async function requireStart(
  folder: CampaignFolder,
  now: number,
  isLive: boolean,
): Promise<{ tests: TestSets; failures: string[] }> {
  const options = { now, isQuick: true, withoutData: isLive ? 'the run collects it' : undefined }
  const byRound: StartFinding[][] = []
  // The run itself reports whatever makes a check throw.
  for (const round of folder.rounds) byRound.push(await checkStart(folder, round, options).catch(() => []))
  const failures = byRound.flat().filter((finding) => isBlocker(finding) || finding.nodes)
  const format = (label?: 'warning'): string[] => [
    ...new Set(failures.map((each) => formatFinding(each, label))),
  ]
  const tests = await readTestSets(folder).catch((error: unknown) => {
    // A misspelled column is missing from the test set too, but only the other findings have its line.
    throw error instanceof InvalidFolderError
      ? new InvalidFolderError([...format(), ...error.findings])
      : error
  })
  const starts = byRound.length === 0 || byRound.some((findings) => !findings.some(isBlocker))
  if (starts) return { tests, failures: format('warning') }
  throw new Error([...format(), 'Nothing was started.'].join('\n'))
}
