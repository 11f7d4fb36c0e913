// The kept runs of a campaign folder as a source. They have records and findings, but no other objects.
import type { CampaignSource } from '#insights/campaign-source.ts'
import { RequestError } from '../failure.ts'
import type { Source } from '../source.ts'

const ONLY_RECORDS = 'A kept run has no nodes, versions or rollouts.'

/** @param runs with the newest first */
export function createFolderSource(
  title: string,
  { sources, skipped }: { sources: readonly CampaignSource[]; skipped: readonly string[] },
): Source {
  const last = sources.filter(({ run }) => run?.number === sources[0]?.run?.number)
  const findings = new Map(last.flatMap(({ run }) => run?.findings ?? []).map((each) => [each.id, each]))
  return {
    describe: () => ({
      mode: 'folder',
      title,
      notices: skipped.map((message) => ({ id: message, type: 'Missing', message })),
    }),
    read: () => ({
      campaigns: sources,
      models: [],
      profiles: [],
      budgets: [],
      isLoadingRecords: false,
      // The problems of earlier runs no longer need attention.
      diagnose: () => [...findings.values()],
      listEvents: () => [],
    }),
    readDetail: () => Promise.resolve({ unavailable: ONLY_RECORDS }),
    explainReadOnly: () => Promise.resolve(ONLY_RECORDS),
    act: () => Promise.reject(new RequestError('Forbidden', ONLY_RECORDS)),
  }
}
