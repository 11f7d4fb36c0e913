// Warns about the references and programs in a campaign folder that `tributary run` would refuse.
import { getErrorMessage } from '#lib/errors.ts'
import { escapeControlChars } from '#local/folder/escape.ts'
import { readFolderManifests, readModelSources } from '#local/folder/campaign-folder.ts'
import { formatFinding } from '#local/folder/finding.ts'
import { readPrograms } from '#local/folder/programs.ts'
import { validateCampaignRefs } from '#local/folder/references.ts'

/** The folder's manifests must be valid. */
export async function checkReferences(folder: string): Promise<string[]> {
  const { place, found, others } = await readFolderManifests(folder)
  const problems = validateCampaignRefs(folder, found).map((finding) => formatFinding(finding))
  for (const model of found.models) {
    try {
      await readModelSources([model], others, [place, folder])
    } catch (error) {
      problems.push(getErrorMessage(error))
    }
  }
  await readPrograms(folder).catch((error: unknown) => problems.push(getErrorMessage(error)))
  return problems.map((problem) => escapeControlChars(`${folder}: warning: ${problem}`))
}
