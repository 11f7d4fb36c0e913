// Defines the arguments of `tributary rollback-check`.
import { Command, Option } from 'commander'
import { RELEASED_VERSIONS } from '#crds/releases/additions.ts'
import { addConnectionOptions, addOutputOption } from '../cluster/options.ts'
import type { Dependencies } from '../dependencies.ts'
import { runAndReportErrors } from '../errors.ts'
import type { RollbackFlags } from './check.ts'

export function createRollbackCheckCommand(_: Dependencies): Command {
  // A rollback to the first release is not supported.
  const to = new Option('--to <release>', 'the release to return to').choices(RELEASED_VERSIONS.slice(1))
  const command = new Command('rollback-check')
    .description(
      'list the objects that an older release would not understand; exits with status 3 if there are any',
    )
    .addOption(to.default(RELEASED_VERSIONS.at(-1)))
    .action((flags: RollbackFlags) =>
      runAndReportErrors(async () => (await import('./check.ts')).checkRollback(flags)),
    )
  addOutputOption(command, ['json'], 'print the list as JSON')
  return addConnectionOptions(command, 'check only this namespace (default: all)')
}
