// Reads the campaigns that a campaign folder has kept, in place of those of a cluster.
import type { CampaignSource } from '#insights/campaign-source.ts'
import { readRuns } from '#local/runs/store.ts'
import { printNote } from '../output/print.ts'

export interface FolderFlags {
  folder?: string
}

/** The newest run comes first. Throws if there is none. */
export async function readKeptCampaigns(folder: string): Promise<CampaignSource[]> {
  const { sources, skipped } = await readRuns(folder)
  for (const message of skipped) printNote(message)
  if (sources.length === 0)
    throw new Error(
      `--folder ${folder} has no kept run; use \`tributary run\`, or \`tributary check\` if the folder does not start`,
    )
  return sources
}

/** Returns the campaigns of the last runs, with the oldest run first. */
export function selectLastRuns(newestFirst: readonly CampaignSource[], count: number): CampaignSource[] {
  const runs = Map.groupBy(newestFirst, ({ run }) => run?.number)
  return [...runs.values()].slice(0, count).reverse().flat()
}
