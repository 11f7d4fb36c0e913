// `tributary dashboard --folder`: serves the pages for a folder's kept runs until Ctrl-C.
import { once } from 'node:events'
import { setTimeout } from 'node:timers/promises'
import { startDashboard } from '#dashboard/server/http/server.ts'
import { createFolderSource } from '#dashboard/server/sources/folder.ts'
import { sanitize } from '#insights/sanitize.ts'
import { getErrorMessage } from '#util/errors.ts'
import { readRuns } from '#local/runs/store.ts'
import { readKeptCampaigns, selectLastRuns } from '../cluster/folder.ts'
import { print } from '../output/print.ts'

const REFRESH_MS = 2_000

export async function serveFolder(folder: string, port = 0): Promise<void> {
  const [only, other] = selectLastRuns(await readKeptCampaigns(folder), 1)
  await using dashboard = await startDashboard({ port })
  dashboard.show(createFolderSource(folder, await readRuns(folder)))
  const url = new URL(dashboard.url)
  const { namespace = '', name = '' } = only?.record?.metadata ?? {}
  if (!other) url.pathname = `/records/${namespace}/${name}`
  const stopped = Promise.race([once(process, 'SIGINT'), once(process, 'SIGTERM')])
  await print(`Showing the kept runs of ${sanitize(folder)} until Ctrl-C.\nDashboard: ${url.href}\n`)
  while (!(await Promise.race([stopped, setTimeout(REFRESH_MS, undefined, { ref: false })]))) {
    const runs = await readRuns(folder).catch((error: unknown) => ({
      sources: [],
      skipped: [getErrorMessage(error)],
    }))
    dashboard.show(createFolderSource(folder, runs))
  }
}
