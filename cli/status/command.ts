// Defines the arguments of `tributary status`, which also runs as the plugin `kubectl tributary status`.
import { Command, Option } from 'commander'
import { addFailOnOption, addOutputOption, addReaderOptions } from '../cluster/options.ts'
import type { Dependencies } from '../dependencies.ts'
import { runAndReportErrors } from '../errors.ts'
import type { StatusFlags } from './status.ts'

export function createStatusCommand(dependencies: Dependencies): Command {
  const command = new Command('status')
    .description('show what needs attention on a cluster, then its campaigns, models and profiles')
    .addOption(new Option('-A, --all-namespaces', 'show all namespaces').conflicts('namespace'))
  addOutputOption(command, ['wide', 'json'], 'wide shows all findings and objects instead of one screen')
  return addReaderOptions(addFailOnOption(command)).action((flags: StatusFlags) =>
    runAndReportErrors(async () => (await import('./status.ts')).showStatus(flags, dependencies)),
  )
}
