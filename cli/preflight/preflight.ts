// `tributary preflight` checks the nodes of campaigns, which need not exist yet.
import { toSafeJson } from '#insights/sanitize.ts'
import { ClusterReader, type ReaderFlags } from '../cluster/reader.ts'
import type { Dependencies } from '../dependencies.ts'
import { getOutputWidth } from '../output/findings.ts'
import { print } from '../output/print.ts'
import { type CampaignReport, checkCampaign } from './campaign.ts'
import { formatReport } from './format.ts'
import { isCampaign, readObjects, resolveInput } from './input.ts'
import { awaitInstallation } from './installation.ts'

export type PreflightFlags = ReaderFlags & { all?: boolean; timeout: number; output?: 'json' }

const hasFailed = ({ blockers, nodes }: CampaignReport): boolean =>
  blockers.length > 0 || nodes.some(({ checks }) => Object.values(checks).some(({ reason }) => reason))

export async function preflight(
  paths: string[],
  flags: PreflightFlags,
  { now }: Dependencies,
): Promise<void> {
  using reader = new ClusterReader(flags)
  const objects = await readObjects(paths, reader)
  const stop = new AbortController()
  // The first signal lets the probes be deleted, and a second one exits at once.
  for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.once(name, () => stop.abort('interrupted'))
  const options = { ...flags, reader, timeout: flags.timeout || 86_400, signal: stop.signal }
  const session = {
    ...options,
    ...(await awaitInstallation(options)),
    now: (await reader.readTime()) ?? now(),
  }
  const campaigns: CampaignReport[] = []
  for (const round of objects.filter(isCampaign))
    campaigns.push(await checkCampaign(await resolveInput(round, objects, reader), session))
  if (campaigns.some(hasFailed)) process.exitCode = 1
  const text = campaigns.map((report) => formatReport(report, getOutputWidth())).join('\n')
  await print(flags.output ? toSafeJson({ formatVersion: 1, campaigns }) : text)
}
