// `tributary rollout` and its arguments, which kubectl passes on when it is called as `kubectl tributary rollout`.
import { Command, InvalidArgumentError } from 'commander'
import { orFailure } from './failure.ts'
import type { Action } from './rollout-patch.ts'
import type { ChangeFlags, StatusFlags } from './rollout.ts'

const UNIT_SECONDS: Record<string, number> = { s: 1, m: 60, h: 3600 }

export function rolloutCommand(): Command {
  const rollout = new Command('rollout').description(
    'follow or control the rollout of an EdgeModel of a cluster',
  )
  const add = (name: string, description: string): Command =>
    rollout
      .command(name)
      .description(description)
      .argument('<name>', 'of the EdgeModel')
      .option('-n, --namespace <name>', "its namespace; the context's unless given", withoutEquals)
      .option('--context <name>', 'context of the kubeconfig')
      .option('--kubeconfig <file>', 'instead of KUBECONFIG and ~/.kube/config')
      .option('--as <user>', 'user or service account to impersonate')
      .option('--as-group <group>', 'group to impersonate, with --as; can be repeated', collect)
  const addChange = (action: Action, description: string): Command =>
    add(action, description).action((name: string, flags: ChangeFlags) =>
      orFailure(async () => (await import('./rollout.ts')).changeRollout(action, name, flags)),
    )

  add(
    'status',
    'follow the rollout until it ends; exit status 1 if it was rolled back, is stalled or times out',
  )
    .option('-w, --watch [boolean]', 'false: print the status once', parseBoolean, true)
    .option('-t, --timeout <duration>', 'such as 90s, 10m or 2h; 0 waits without limit', parseDuration, 0)
    .action((name: string, flags: StatusFlags) =>
      orFailure(async () => (await import('./rollout.ts')).showStatus(name, flags)),
    )
  addChange('abort', 'stop the current rollout and roll its nodes back')
  addChange('reject', 'reject a version, even the stable one or one that waits').requiredOption(
    '--revision <version>',
    'the version',
    parseVersion,
  )
  addChange('retry', 'roll out a rejected, aborted or skipped version from the first step').option(
    '--revision <version>',
    'the newest rejected version unless given',
    parseVersion,
  )
  addChange('promote', 'end the current step without its soak and gates, or resume a paused rollout').option(
    '--full',
    'skip all remaining steps',
  )
  addChange(
    'undo',
    'abort the current rollout or, without one, roll back to the previous stable version',
  ).option('--to-revision <version>', 'pin this version instead', parseVersion)
  return rollout
}

/** kubectl accepts `-n=plant` for `-n plant`. */
function withoutEquals(text: string): string {
  return text.replace(/^=/, '')
}

function collect(value: string, earlier: string[] = []): string[] {
  return [...earlier, value]
}

function parseVersion(text: string): number {
  if (!/^v?[1-9]\d{0,8}$/.test(text)) throw new InvalidArgumentError('Expected a version, such as 4 or v4.')
  return Number(text.replace('v', ''))
}

function parseBoolean(argument: string): boolean {
  const text = withoutEquals(argument)
  if (text !== 'true' && text !== 'false') throw new InvalidArgumentError('Expected true or false.')
  return text === 'true'
}

function parseDuration(argument: string): number {
  const text = withoutEquals(argument)
  if (text === '0') return 0
  const [, count, unit = ''] = /^(\d{1,6})([smh])$/.exec(text) ?? []
  const seconds = UNIT_SECONDS[unit]
  if (!seconds) throw new InvalidArgumentError('Expected a duration, such as 90s, 10m or 2h.')
  return Number(count) * seconds
}
