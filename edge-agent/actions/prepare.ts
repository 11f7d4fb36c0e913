// The command of the init container that creates a pod's directory on the node.
import type { PrepareFlags } from '../commands.ts'
import { PrepareSettings, readSettings } from '../environment.ts'
import { reportIdentityKey } from '../state-dir/identity.ts'
import { ensureOwnedDir, prepareCampaignDir, shareDir } from '../state-dir/prepare.ts'
import type { Context } from './context.ts'
import { readNumber } from './flags.ts'

export async function prepare(flags: PrepareFlags, context: Context): Promise<string> {
  const owner = readNumber('--owner', flags.owner, 0xffff_fffe)
  const folder = await prepareFolder(flags, owner, context)
  if (flags.identity) await reportIdentityKey(folder, owner, flags.terminationLog)
  return folder
}

async function prepareFolder(
  flags: PrepareFlags,
  owner: number,
  { environment, log, now }: Context,
): Promise<string> {
  if (flags.handoverFolder !== undefined) await shareDir(flags.handoverFolder, owner)
  if (flags.folder !== undefined) return await ensureOwnedDir(flags.folder, owner)
  const settings = readSettings(PrepareSettings, environment)
  const { TRIBUTARY_CAMPAIGN: campaign, TRIBUTARY_DELETED_CAMPAIGNS: deleted = [] } = settings
  const keepDays = readNumber('--keep-days', flags.keepDays, 36_500)
  const { campaignsFolder } = flags
  const history = settings.TRIBUTARY_HISTORY
  return await prepareCampaignDir({
    campaignsFolder,
    campaign,
    history,
    deleted,
    owner,
    keepDays,
    now: now(),
    log,
  })
}
