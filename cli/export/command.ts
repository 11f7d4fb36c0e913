// Defines the arguments of `tributary export`, which also runs as the plugin `kubectl tributary export`.
import { Command, Option } from 'commander'
import { addFolderOption, addReaderOptions } from '../cluster/options.ts'
import type { Dependencies } from '../dependencies.ts'
import { parseTimeout } from '../duration-parser.ts'
import { runAndReportErrors } from '../errors.ts'
import type { ExportFlags } from './export.ts'

export function createExportCommand(dependencies: Dependencies): Command {
  const timeout = 'how long to wait for each response of MLflow; 0 waits forever'
  const command = new Command('export')
    .description('write campaigns to MLflow as runs; repeating it adds only what is new')
    .argument(
      '[names...]',
      'campaigns or CampaignRecords, as [NAMESPACE/]NAME[@UID]; with --folder as NAME[@RUN] (default: all)',
    )
    .requiredOption('--mlflow <url>', "the tracking server; MLflow's variables supply the credentials")
    .option('--experiment <name>', 'experiment of the runs, created if needed (default: tributary/NAMESPACE)')
    .addOption(
      new Option('-A, --all-namespaces', 'export the campaigns of all namespaces').conflicts('namespace'),
    )
    .addOption(new Option('-t, --timeout <duration>', timeout).argParser(parseTimeout).default(60, '60s'))
  return addReaderOptions(addFolderOption(command)).action((names: string[], flags: ExportFlags) =>
    runAndReportErrors(async () => (await import('./export.ts')).runExport(names, flags, dependencies)),
  )
}
