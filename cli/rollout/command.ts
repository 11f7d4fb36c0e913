// Defines the arguments of `tributary rollout`, which also runs as the plugin `kubectl tributary rollout`.
import { Command, InvalidArgumentError } from 'commander'
import { runAndReportErrors } from '../errors.ts'
import type { Action } from './patch.ts'
import type { ChangeFlags, StatusFlags } from './rollout.ts'

const UNIT_SECONDS: Record<string, number> = { s: 1, m: 60, h: 3600 }

export function createRolloutCommand(): Command {
  const rollout = new Command('rollout').description(
    'watch or control the rollout of an EdgeModel on a cluster',
  )
  const add = (name: string, description: string): Command =>
    rollout
      .command(name)
      .description(description)
      .argument('<name>', 'name of the EdgeModel')
      .option('-n, --namespace <name>', "namespace (default: the context's namespace)", stripLeadingEquals)
      .option('--context <name>', 'kubeconfig context to use')
      .option('--kubeconfig <file>', 'kubeconfig file to use instead of KUBECONFIG or ~/.kube/config')
      .option('--as <user>', 'user or service account to impersonate')
      .option('--as-group <group>', 'group to impersonate, with --as; can be repeated', appendValue)
  const addChange = (action: Action, description: string): Command =>
    add(action, description).action((name: string, flags: ChangeFlags) =>
      runAndReportErrors(async () => (await import('./rollout.ts')).changeRollout(action, name, flags)),
    )

  add(
    'status',
    'watch the rollout until it finishes; exit status 1 if it is rolled back, stalls or times out',
  )
    .option('-w, --watch [boolean]', 'set to false to print the status once', parseBoolean, true)
    .option(
      '-t, --timeout <duration>',
      'how long to wait, such as 90s, 10m or 2h; 0 waits forever',
      parseDuration,
      0,
    )
    .action((name: string, flags: StatusFlags) =>
      runAndReportErrors(async () => (await import('./rollout.ts')).showStatus(name, flags)),
    )
  addChange('abort', 'stop the current rollout and roll its nodes back')
  addChange('reject', 'reject a version, including the stable version or a queued one').requiredOption(
    '--revision <version>',
    'version to reject',
    parseVersion,
  )
  addChange('retry', 'roll out a rejected, aborted or skipped version from the first step').option(
    '--revision <version>',
    'version to retry (default: the newest rejected version)',
    parseVersion,
  )
  addChange('promote', 'skip the soak time and gates of the current step, or resume a paused rollout').option(
    '--full',
    'skip all remaining steps',
  )
  addChange(
    'undo',
    'abort the current rollout, or roll back to the previous stable version if none is in progress',
  ).option('--to-revision <version>', 'pin this version instead', parseVersion)
  return rollout
}

/** kubectl accepts `-n=plant` for `-n plant`. */
function stripLeadingEquals(text: string): string {
  return text.replace(/^=/, '')
}

function appendValue(value: string, earlier: string[] = []): string[] {
  return [...earlier, value]
}

function parseVersion(text: string): number {
  if (!/^v?[1-9]\d{0,8}$/.test(text)) throw new InvalidArgumentError('Expected a version, such as 4 or v4.')
  return Number(text.replace('v', ''))
}

function parseBoolean(argument: string): boolean {
  const text = stripLeadingEquals(argument)
  if (text !== 'true' && text !== 'false') throw new InvalidArgumentError('Expected true or false.')
  return text === 'true'
}

function parseDuration(argument: string): number {
  const text = stripLeadingEquals(argument)
  if (text === '0') return 0
  const [, count, unit = ''] = /^(\d{1,6})([smh])$/.exec(text) ?? []
  const seconds = UNIT_SECONDS[unit]
  if (!seconds) throw new InvalidArgumentError('Expected a duration, such as 90s, 10m or 2h.')
  return Number(count) * seconds
}
