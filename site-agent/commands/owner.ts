// The owner's commands. They share only files with `tributary join`, so they need no port and no credentials.
import { pipeline } from 'node:stream/promises'
import { createReadStream } from 'node:fs'
import { basename } from 'node:path'
import type { Dependencies } from '#edge-agent/actions/context.ts'
import { DirectoryLock } from '#edge-agent/state-dir/lock.ts'
import { listDirectory, readRecord, writeFileDurably } from '#util/files/records.ts'
import type { SiteFlags } from './flags.ts'
import { escapeText } from '../log.ts'
import { DECISION_ID, readDecision, writeDecision, getDenialMark } from '../review/decisions.ts'
import { formatSections } from '../review/describe.ts'
import { LocalStatus, type SitePaths, formatCampaignState, getSitePaths } from '../state.ts'
import { sumLog } from './totals.ts'

const print = (lines: readonly string[]): void =>
  void process.stdout.write(`${lines.map(escapeText).join('\n')}\n`)

async function openSite(flags: SiteFlags, { environment, now }: Dependencies) {
  const paths = getSitePaths(flags.stateFolder, environment)
  const status = await readRecord(paths.status, LocalStatus)
  if (!status)
    throw new Error(
      `${paths.root} has no site; run this as the user of tributary join, and with the same --state-folder`,
    )
  const lock = DirectoryLock.tryAcquire(paths.root, now)
  lock?.release()
  if (lock) process.stderr.write('note: tributary join is not running, so this is its last state\n')
  return { paths, status: lock ? { ...status, connection: 'stopped' } : status }
}

export async function showSite(
  what: 'status' | 'pending' | 'decisions' | 'log' | 'manifest',
  flags: SiteFlags & { json?: true; verbose?: true },
  dependencies: Dependencies,
): Promise<void> {
  const { paths, status } = await openSite(flags, dependencies)
  const { name, connection, datasets, collection = [], questions = [], problems, campaigns } = status
  if (what === 'status') {
    print([
      `site ${name} is ${connection}`,
      ...datasets,
      ...collection,
      ...problems,
      ...questions.map(
        ({ id, isDenied }) =>
          `decision ${id} ${isDenied ? 'is denied' : 'is open: run tributary site pending'}`,
      ),
      ...campaigns.flatMap((each) => [
        formatCampaignState(each),
        ...(each.activity ? [`  ${each.activity}`] : []),
      ]),
    ])
    return
  }
  if (what === 'pending') {
    await printPending(status, flags)
    return
  }
  if (what === 'log' && !flags.json) {
    print(await sumLog(paths))
    return
  }
  if (what === 'decisions') {
    print(await listDecisions(paths))
    return
  }
  await pipeline(createReadStream(what === 'log' ? paths.sent : paths.manifest), process.stdout, {
    end: false,
  }).catch((error: unknown) => {
    if (!['ENOENT', 'EPIPE'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error
  })
}

async function printPending(
  { campaigns, connection, questions = [] }: LocalStatus,
  { stateFolder, verbose }: SiteFlags & { verbose?: true },
): Promise<void> {
  const folder = stateFolder === undefined ? '' : ` --state-folder '${stateFolder}'`
  const pending = campaigns.filter(({ state }) => state === 'AwaitingApproval')
  const asked = questions.filter(({ isDenied }) => !isDenied)
  for (const { id, review } of asked)
    print([
      ...review,
      '',
      `  tributary site approve ${id}${folder}`,
      `  tributary site deny ${id}${folder}`,
      '',
    ])
  if (pending.length + asked.length === 0)
    print([`No campaign awaits approval. The site is ${connection}.`, ...campaigns.map(formatCampaignState)])
  for (const { id, review = [], summary, alone } of pending) {
    if (summary) await printSummary(summary)
    print([
      '',
      ...(verbose || !summary
        ? [...review, '']
        : [`  tributary site pending --verbose${folder}  # the model, the settings and every message`]),
      `  tributary site approve ${id}${folder}`,
      ...(alone ? [`  tributary site approve ${alone.id}${folder}  # this campaign alone`] : []),
      `  tributary site deny ${id} --reason TEXT${folder}`,
      '',
    ])
  }
}

async function printSummary({
  start,
  end,
  fit,
}: NonNullable<LocalStatus['campaigns'][number]['summary']>): Promise<void> {
  // A large file takes a while, so the owner can start reading.
  print(start)
  const lines = fit
    ? await (await import('../review/fit.ts')).describeFit(fit)
    : ['It was not checked, because your trainer reads it in its own way.']
  print([...formatSections({ 'Your data': lines }), ...end])
}

async function listDecisions(paths: SitePaths): Promise<string[]> {
  const lines: string[] = []
  for (const file of await listDirectory(paths.decisions)) {
    const id = basename(file, '.json')
    const decision = await readDecision(paths, id)
    if (decision)
      lines.push(
        `${decision.time}  ${id}  ${decision.isApproved ? 'approved' : 'denied  '}  ${decision.review[0]}`,
      )
  }
  return lines.length > 0 ? lines.sort() : ['Nothing has been approved or denied.']
}

/** Takes an ID and not a name, because the center can change a campaign while the owner is reading it. */
export async function decideCampaign(
  { id, isApproved, reason, ...flags }: SiteFlags & { id: string; isApproved: boolean; reason?: string },
  dependencies: Dependencies,
): Promise<void> {
  const { paths, status } = await openSite(flags, dependencies)
  const earlier = DECISION_ID.test(id) ? await readDecision(paths, id).catch(() => undefined) : undefined
  const covered = status.campaigns
    .flatMap((each) => [each, { ...each, ...each.alone }])
    .filter((each) => each.id === id)
  const question = status.questions?.find((each) => each.id === id)
  if (earlier?.isAcceptance && !question && !status.acceptances?.includes(id))
    throw new Error(
      `decision ${id} has been superseded; tributary site status shows the IDs that are in force`,
    )
  const review = (covered[0] ?? question ?? earlier)?.review
  if (!review)
    throw new Error(
      `no campaign or version has the ID ${id}; it may have changed or ended, so run tributary site pending again`,
    )
  if (!isApproved) for (const { uid } of covered) await writeFileDurably(getDenialMark(paths, uid), '')
  await writeDecision(paths, id, {
    isApproved,
    reason,
    ...((question ?? earlier?.isAcceptance) && { isAcceptance: true }),
    review,
    time: new Date(dependencies.now()).toISOString(),
  })
  // The first line names the campaign, and the last one says what the decision covers.
  print([...review.slice(0, 1), ...review.slice(-1), '', `${isApproved ? 'Approved' : 'Denied'} ${id}.`])
}
