// Defines the arguments of `tributary rollback-check`.
import { Command, InvalidArgumentError } from 'commander'
import { PREVIOUS_RELEASE } from '#crds/releases/additions.ts'
import { addConnectionOptions, addOutputOption } from '../cluster/options.ts'
import type { Dependencies } from '../dependencies.ts'
import { runAndReportErrors } from '../errors.ts'
import type { RollbackFlags } from './check.ts'

export function createRollbackCheckCommand(_: Dependencies): Command {
  const command = new Command('rollback-check')
    .description(
      'list the objects that the previous release would not understand; exits with status 3 if there are any',
    )
    .option(
      '--to <release>',
      'the release to return to, which must be the previous one',
      parseRelease,
      PREVIOUS_RELEASE,
    )
    .action((flags: RollbackFlags) =>
      runAndReportErrors(async () => (await import('./check.ts')).checkRollback(flags)),
    )
  addOutputOption(command, ['json'], 'print the list as JSON')
  return addConnectionOptions(command, 'check only this namespace (default: all)')
}

function parseRelease(release: string): string {
  if (release === PREVIOUS_RELEASE) return release
  throw new InvalidArgumentError(
    `You can roll back only to the previous release, ${PREVIOUS_RELEASE}. To go further, roll back to it first, and then run rollback-check with the CLI of that release.`,
  )
}
