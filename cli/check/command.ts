import { Command } from 'commander'
import type { Dependencies } from '../dependencies.ts'
import { runAndReportErrors } from '../errors.ts'
import type { CheckFlags } from './check.ts'

export function createCheckCommand({ now }: Dependencies): Command {
  return new Command('check')
    .description(
      'validate manifests as the API server would (exit status 2 on errors), and warn about settings that cannot work; in a campaign folder with manifests/ or data/, also follow references, compile the model, read the data and count the nodes, and report whether `tributary run` would start',
    )
    .argument('<file...>', 'YAML or JSON files, or campaign folders; objects of other API groups are skipped')
    .option('--strict', 'treat whatever keeps a campaign from starting as an error; advice stays a warning')
    .option(
      '--json',
      "print the counts, errors, warnings, each folder's findings and the chart values for trainers as one JSON object",
    )
    .action((files: string[], flags: CheckFlags) =>
      runAndReportErrors(async () => (await import('./check.ts')).checkFiles(files, flags, now())),
    )
}
