// Declares `join` and `site`, which both the CLI and the edge image have. Their code loads lazily.
import { Command } from 'commander'
import type { Dependencies } from '#edge-agent/actions/context.ts'
import { getErrorMessage } from '#util/errors.ts'
import type { DescribeFlags, JoinFlags, SiteFlags } from './flags.ts'

const STATE_FOLDER = [
  '--state-folder <path>',
  "the site's directory (default: $TRIBUTARY_SITE_FOLDER, or ~/.local/state/tributary/site)",
] as const
const append = (value: string, earlier: string[] = []): string[] => [...earlier, value]

async function reportErrors(run: Promise<void>): Promise<void> {
  await run.catch((error: unknown) => {
    process.stderr.write(`tributary: ${getErrorMessage(error)}\n`)
    process.exitCode = 1
  })
}

export function createJoinCommand(dependencies: Dependencies): Command {
  return new Command('join')
    .description('take part in a federation as a site, without Kubernetes')
    .argument('<hub>', "the hub's address, as host:port")
    .requiredOption('--trust <fingerprint>', "the center's fingerprint, from `tributary keys fingerprint`")
    .option('--dataset <name=path>', 'a data set and its file, directory or pattern; repeatable', append)
    .option('--policy <file>', "the site's policy (default: ask for approval of each campaign)")
    .option('--profile <file>', "a DeviceProfile with the site's own sensors and actuators")
    .option('--secrets-folder <path>', 'directory with one directory for each secretRef of the profile')
    .option('--name <name>', "the site's name (default: its last name, or the host name)")
    .option(
      '--namespace <name>',
      'a namespace for the printed manifest; repeatable (default: default)',
      append,
    )
    .option('--label <key=value>', 'a label for the printed manifest; repeatable', append)
    .option('--host <address>', 'address on which models are served', '127.0.0.1')
    .option('--port <number>', 'port on which models are served', '8000')
    .option('--tls-folder <path>', 'directory with tls.crt and tls.key for serving (default: plain HTTP)')
    .option(
      '--tokens-folder <path>',
      'directory with the token files "inference" and "feedback" (default: no authentication)',
    )
    .option(...STATE_FOLDER)
    .action(async (hub: string, flags: JoinFlags) =>
      reportErrors((await import('./join.ts')).joinFederation(hub, flags, dependencies)),
    )
}

export function createSiteCommand(dependencies: Dependencies): Command {
  const site = new Command('site').description('review and decide what runs at this site, as its owner')
  const shown = {
    status: 'show the connection, the data sets, the sensors and the campaigns',
    pending: 'show each campaign or version of a model that awaits approval',
    decisions: 'list the approvals and denials',
    log: 'show what the site has sent, by campaign and kind',
    manifest: 'print the Site manifest for the center',
  }
  for (const name of Object.keys(shown) as (keyof typeof shown)[])
    site
      .command(name)
      .description(shown[name])
      .option(...STATE_FOLDER)
      .action(async (flags: SiteFlags) =>
        reportErrors((await import('./owner.ts')).showSite(name, flags, dependencies)),
      )
  site.commands
    .find((command) => command.name() === 'log')
    ?.option('--json', 'print every entry as a line of JSON')
  site.commands
    .find((command) => command.name() === 'pending')
    ?.option('--verbose', "also show the campaign's model, its settings and every message")
  const addDecision = (name: string, isApproved: boolean): Command =>
    site
      .command(name)
      .argument('<id>', 'the ID that pending, status or decisions shows')
      .option(...STATE_FOLDER)
      .action(async (id: string, flags: SiteFlags) =>
        reportErrors((await import('./owner.ts')).decideCampaign({ ...flags, id, isApproved }, dependencies)),
      )
  addDecision('approve', true).description('let a campaign run, or a version command the actuators')
  addDecision('deny', false)
    .description('refuse a campaign or a version, or stop one that was approved')
    .option('--reason <text>', 'what the center is told')
  site
    .command('describe')
    .description('print the columns, common values and rounded quantiles of the data sets; nothing is sent')
    .option(
      '--group <column...>',
      "columns that name the person of each row, or none; the floor then counts people (default: the policy's person, or else every column that may name one)",
    )
    .option('--dataset <name=path>', 'as for join; repeatable (default: those of the last join)', append)
    .option('--policy <file>', "the site's policy (default: that of the last join)")
    .option('--name <name>', "the site's name (default: that of the last join)")
    .option(...STATE_FOLDER)
    .action(async (flags: DescribeFlags) =>
      reportErrors((await import('../description/command.ts')).printDescription(flags, dependencies)),
    )
  return site
}

export async function runSiteProgram(dependencies: Dependencies): Promise<void> {
  await new Command('tributary')
    .addCommand(createJoinCommand(dependencies))
    .addCommand(createSiteCommand(dependencies))
    .parseAsync()
}
