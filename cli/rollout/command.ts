// Defines the arguments of `tributary rollout`, which also runs as the plugin `kubectl tributary rollout`.
import { Command, InvalidArgumentError, Option } from 'commander'
import type { Action } from '#crds/edge-model/rollout-change.ts'
import { addModelArguments, parseVersion, stripLeadingEquals } from '../cluster/options.ts'
import { parseTimeout } from '../duration-parser.ts'
import { runAndReportErrors } from '../errors.ts'
import type { ChangeFlags, StatusFlags } from './rollout.ts'

export function createRolloutCommand(): Command {
  const rollout = new Command('rollout').description(
    'watch or control the rollout of an EdgeModel on a cluster',
  )
  const add = (name: string, description: string): Command =>
    addModelArguments(rollout.command(name).description(description))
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
      parseTimeout,
      0,
    )
    .action((name: string, flags: StatusFlags) =>
      runAndReportErrors(async () => (await import('./rollout.ts')).showStatus(name, flags)),
    )
  addChange('abort', 'stop the current rollout and roll its nodes back')
  addVersionOption(
    addChange('reject', 'reject a version, including the stable version or a queued one'),
    new Option('--version <version>', 'version to reject').makeOptionMandatory(),
    '--revision <version>',
  )
  addVersionOption(
    addChange('retry', 'roll out a rejected, aborted or skipped version from the first step'),
    new Option('--version <version>', 'version to retry (default: the newest rejected version)'),
    '--revision <version>',
  )
  addChange('promote', 'skip the soak time and gates of the current step, or resume a paused rollout').option(
    '--full',
    'skip all remaining steps',
  )
  addVersionOption(
    addChange(
      'undo',
      'abort the current rollout, or roll back to the previous stable version if none is in progress',
    ),
    new Option('--version <version>', 'pin this version instead'),
    '--to-revision <version>',
  )
  return rollout
}

/** The alias is the spelling of release 0.3.0 and of `kubectl rollout`. */
function addVersionOption(command: Command, option: Option, aliasFlags: string): void {
  const alias = new Option(aliasFlags).argParser(parseVersion).hideHelp()
  command
    .addOption(option.argParser(parseVersion))
    .addOption(alias)
    .on(`option:${alias.name()}`, (text: string) => command.setOptionValue('version', parseVersion(text)))
}

function parseBoolean(argument: string): boolean {
  const text = stripLeadingEquals(argument)
  if (text !== 'true' && text !== 'false') throw new InvalidArgumentError('Expected true or false.')
  return text === 'true'
}
