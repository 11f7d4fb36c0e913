import { Command, Option } from 'commander'
import type { FolderFlags } from '../cluster/folder.ts'
import { addConnectionOptions, addFolderOption } from '../cluster/options.ts'
import type { Dependencies } from '../dependencies.ts'
import { runAndReportErrors } from '../errors.ts'
import type { ClusterDashboardFlags } from './dashboard.ts'
import { parsePort } from './options.ts'

export function createDashboardCommand(dependencies: Dependencies): Command {
  const command = new Command('dashboard').description(
    "show a cluster's campaigns, models and devices in a web browser, with your own permissions; or a folder's kept runs",
  )
  return addConnectionOptions(addFolderOption(command))
    .addOption(new Option('-A, --all-namespaces', 'show all namespaces').conflicts('namespace'))
    .option('-p, --port <port>', 'port on 127.0.0.1 (default: a free one)', parsePort)
    .action((flags: ClusterDashboardFlags & FolderFlags) =>
      runAndReportErrors(async () =>
        flags.folder === undefined
          ? (await import('./dashboard.ts')).serveDashboard(flags, dependencies)
          : (await import('./folder.ts')).serveFolder(flags.folder, flags.port),
      ),
    )
}
