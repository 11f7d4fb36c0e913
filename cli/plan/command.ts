import { Command } from 'commander'
import { runAndReportErrors } from '../errors.ts'

export function createPlanCommand(): Command {
  return new Command('plan')
    .description(
      "estimate the time and bytes of a round on each profile's link with each codec, without a cluster or data (exit status 2 if the folder is invalid or a campaign cannot be estimated)",
    )
    .argument('<folder>', 'folder with manifests and the model file')
    .option('--json', 'print JSON')
    .action((folder: string, options: { json?: boolean }) =>
      runAndReportErrors(async () => (await import('./plan.ts')).planFolder(folder, options)),
    )
}
