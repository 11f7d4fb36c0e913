// Defines the arguments of `tributary refit`, which also runs as the plugin `kubectl tributary refit`.
import { Command } from 'commander'
import { addReaderOptions } from '../cluster/options.ts'
import type { ReaderFlags } from '../cluster/reader.ts'
import { runAndReportErrors } from '../errors.ts'

export function createRefitCommand(): Command {
  const command = new Command('refit')
    .description('print a FederatedRound that repeats a completed campaign on nearly all samples')
    .argument('<name>', 'the completed campaign')
  return addReaderOptions(command).action((name: string, flags: ReaderFlags) =>
    runAndReportErrors(async () => (await import('./refit.ts')).printRefit(name, flags)),
  )
}
