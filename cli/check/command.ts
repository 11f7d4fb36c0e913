import { Command } from 'commander'
import { runAndReportErrors } from '../errors.ts'

export function createCheckCommand(): Command {
  return new Command('check')
    .description(
      'validate manifests as the API server would (exit status 2 on errors) and warn about sensors, actuators, until targets, model files, memory limits and trainers that cannot work on a cluster; references between objects are not checked, except for warnings in a campaign folder with manifests/ or data/',
    )
    .argument('<file...>', 'YAML or JSON files, or campaign folders; objects of other API groups are skipped')
    .option(
      '--json',
      'print the counts, errors, warnings and the chart values for trainers as one JSON object',
    )
    .action((files: string[], options: { json?: boolean }) =>
      runAndReportErrors(async () => (await import('./check.ts')).checkFiles(files, options)),
    )
}
