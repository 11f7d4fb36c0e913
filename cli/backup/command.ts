// Defines the arguments of `tributary backup` and `tributary restore`.
import { Command, InvalidArgumentError } from 'commander'
import { addConnectionOptions, addTimeoutOption } from '../cluster/options.ts'
import type { Dependencies } from '../dependencies.ts'
import { runAndReportErrors } from '../errors.ts'
import type { BackupFlags } from './installation.ts'
import { type BackupPart, PARTS } from './parts.ts'
import type { RestoreFlags } from './restore.ts'

const addOptions = (command: Command): Command =>
  addConnectionOptions(
    addTimeoutOption(command),
    "the chart's namespace (default: that of the running operator)",
  )

export function createBackupCommand({ now }: Dependencies): Command {
  return addOptions(new Command('backup'))
    .description("save the hub's volume, the keys and all objects, while campaigns keep running")
    .argument('<file>', 'the archive to write, or - for the standard output; it holds private keys')
    .action((path: string, flags: BackupFlags) =>
      runAndReportErrors(async () => (await import('./backup.ts')).runBackup(path, flags, now)),
    )
}

export function createRestoreCommand({ now }: Dependencies): Command {
  const command = new Command('restore')
    .description('verify a backup, and restore it into the installed chart')
    .argument('<file>', 'the archive, - for the standard input, or a directory with hub.tar.gz')
    .option('--only <parts>', `restore only these, separated by commas: ${PARTS.join(', ')}`, parseParts)
    .option('-y, --yes', 'do not ask for confirmation')
  return addOptions(command).action((path: string, flags: RestoreFlags) =>
    runAndReportErrors(async () => (await import('./restore.ts')).runRestore(path, flags, now)),
  )
}

function parseParts(text: string): BackupPart[] {
  const names = new Set(text.split(','))
  const parts = PARTS.filter((part) => names.has(part))
  if (parts.length < names.size) throw new InvalidArgumentError(`Expected some of ${PARTS.join(',')}.`)
  return parts
}
