// Defines the arguments of `tributary compare`, which also runs as the plugin `kubectl tributary compare`.
import { Command, Option } from 'commander'
import { MAX_COMPARED } from '#insights/comparison/comparison.ts'
import { addFolderOption, addOutputOption, addReaderOptions } from '../cluster/options.ts'
import { runAndReportErrors } from '../errors.ts'
import type { CompareFlags } from './compare.ts'

export function createCompareCommand(): Command {
  const axis = new Option('--by <axis>', "axis of the table's curve (default: round)")
  const command = new Command('compare')
    .description('compare the results, learning curves and settings of campaigns')
    .argument(
      '[names...]',
      `up to ${MAX_COMPARED} campaigns or CampaignRecords, as [NAMESPACE/]NAME[@UID]; with --folder as NAME[@RUN] (default: the last two runs)`,
    )
    .option('--metric <name>', "metric of the table's curve (default: the one that most campaigns have)")
    .addOption(axis.choices(['round', 'time', 'bytes']))
  addOutputOption(command, ['table', 'csv', 'json', 'html'], 'html is one file that works offline')
  return addReaderOptions(addFolderOption(command)).action((names: string[], flags: CompareFlags) =>
    runAndReportErrors(async () => (await import('./compare.ts')).showComparison(names, flags)),
  )
}
