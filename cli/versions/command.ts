// Defines the arguments of `tributary versions`, which also runs as the plugin `kubectl tributary versions`.
import { Command } from 'commander'
import { addModelArguments, addOutputOption, addTimeoutOption } from '../cluster/options.ts'
import { runAndReportErrors } from '../errors.ts'
import type { VersionsFlags } from './versions.ts'

export function createVersionsCommand(): Command {
  const command = new Command('versions').description(
    'list the versions of an EdgeModel on a cluster: origin, parent, metrics and nodes',
  )
  addOutputOption(command, ['wide', 'json'], 'wide adds digests, dates and node names')
  return addTimeoutOption(addModelArguments(command)).action((name: string, flags: VersionsFlags) =>
    runAndReportErrors(async () => (await import('./versions.ts')).showVersions(name, flags)),
  )
}
