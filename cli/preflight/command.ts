import { Command, Option } from 'commander'
import { addOutputOption, addReaderOptions } from '../cluster/options.ts'
import type { Dependencies } from '../dependencies.ts'
import { parseTimeout } from '../duration-parser.ts'
import { runAndReportErrors } from '../errors.ts'
import type { PreflightFlags } from './preflight.ts'

export function createPreflightCommand(dependencies: Dependencies): Command {
  const waits = 'how long to wait for Tributary to start, and for each pod; 0 waits a day'
  const command = new Command('preflight')
    .description("check a campaign's nodes with short-lived pods (exit status 1 if a check fails)")
    .argument('<paths...>', 'manifest files, directories or campaign folders; or a campaign, as [fr/]NAME')
    .option('--all', 'check all selected nodes instead of a sample of 20')
    .addOption(new Option('-t, --timeout <duration>', waits).argParser(parseTimeout).default(300, '5m'))
  addOutputOption(command, ['json'], 'print the results as JSON')
  return addReaderOptions(command).action((paths: string[], flags: PreflightFlags) =>
    runAndReportErrors(async () => (await import('./preflight.ts')).preflight(paths, flags, dependencies)),
  )
}
