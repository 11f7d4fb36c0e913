// Keeps the runs of a campaign folder, each in a numbered directory. Creating the directory claims the number, so
// concurrent runs never collide. Its one file appears atomically and never changes.
import { mkdir, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import type { CampaignSource } from '#insights/campaign-source.ts'
import { getErrorMessage } from '#util/errors.ts'
import { withFileErrors } from '#util/files/bounded.ts'
import { writeDurably } from '#util/files/durable.ts'
import { listDirectory, readRecord } from '#util/files/records.ts'
import { KeptRun } from './format.ts'

export const MAX_KEPT_RUNS = 50
const FILE = 'campaigns.json'

export const getRunsDir = (folder: string): string => join(folder, '.tributary', 'runs')

/** Newest first. */
async function listNumbers(dir: string): Promise<number[]> {
  const names = (await listDirectory(dir)).filter((name) => /^[1-9]\d{0,14}$/.test(name))
  return names.map(Number).sort((a, b) => b - a)
}

/** Returns the run's number, and those of the runs that were removed to make room. Throws a FileError. */
export async function saveRun(folder: string, run: KeptRun): Promise<{ number: number; pruned: number[] }> {
  const content = `${JSON.stringify(KeptRun.parse({ ...run, formatVersion: 1 }))}\n`
  const dir = getRunsDir(folder)
  return await withFileErrors(dir, 'write', async () => {
    await mkdir(dir, { recursive: true })
    const number = await claimNumber(dir)
    const own = join(dir, String(number))
    try {
      await writeDurably(join(dir, '.gitignore'), '*\n', join(own, '.gitignore'))
      await writeDurably(join(own, FILE), content)
    } catch (error) {
      await rm(own, { recursive: true, force: true })
      throw error
    }
    return { number, pruned: await prune(dir) }
  })
}

async function claimNumber(dir: string): Promise<number> {
  const [newest = 0] = await listNumbers(dir)
  for (let number = newest + 1; ; number++) {
    try {
      await mkdir(join(dir, String(number)))
      return number
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error
    }
  }
}

/** A run that cannot be removed, such as another user's, stays. */
async function prune(dir: string): Promise<number[]> {
  const pruned: number[] = []
  for (const number of (await listNumbers(dir)).slice(MAX_KEPT_RUNS))
    await rm(join(dir, String(number)), { recursive: true }).then(
      () => pruned.push(number),
      () => undefined,
    )
  return pruned
}

export interface KeptRuns {
  /** The newest run comes first. */
  readonly sources: CampaignSource[]
  /** A message for each run that is damaged, unreadable or from a newer release. */
  readonly skipped: string[]
}

/** Throws if the folder cannot be read. A run that is still being written is absent. */
export async function readRuns(folder: string): Promise<KeptRuns> {
  const dir = getRunsDir(folder)
  await withFileErrors(folder, 'read', () => stat(folder))
  const runs: KeptRuns = { sources: [], skipped: [] }
  for (const number of await withFileErrors(dir, 'read', () => listNumbers(dir))) {
    try {
      const run = await readRecord(join(dir, String(number), FILE), KeptRun)
      if (run) runs.sources.push(...toSources(run, number))
    } catch (error) {
      runs.skipped.push(`run ${number} is skipped: ${getErrorMessage(error)}`)
    }
  }
  return runs
}

function toSources({ command, campaigns }: KeptRun, number: number): CampaignSource[] {
  return campaigns.map(({ namespace, record, verdict, ...details }) => ({
    record: { metadata: { namespace, name: `${record.campaign.name}-${number}` }, spec: record },
    verdict,
    run: { number, command, ...details },
  }))
}
