// `tributary plan` prints what a round costs on each link, before anything is deployed.
import { toSafeJson } from '#insights/sanitize.ts'
import { FileError } from '#util/files/bounded.ts'
import { InvalidFolderError } from '#local/folder/errors.ts'
import { print } from '../output/print.ts'
import { planCampaigns } from './campaigns.ts'
import { formatPlans } from './format.ts'

export async function planFolder(folder: string, { json = false }: { json?: boolean }): Promise<void> {
  try {
    const campaigns = await planCampaigns(folder)
    if (campaigns.some(({ error }) => error !== undefined)) process.exitCode = 2
    await print(json ? toSafeJson({ formatVersion: 1, campaigns }) : formatPlans(campaigns))
  } catch (error) {
    if (!(error instanceof InvalidFolderError || error instanceof FileError)) throw error
    process.stderr.write(`${error.message}\n`)
    process.exitCode = 2
  }
}
