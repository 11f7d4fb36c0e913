// Defines the arguments of `tributary why`, which also runs as the plugin `kubectl tributary why`.
import { Command } from 'commander'
import { addFailOnOption, addFolderOption, addOutputOption, addReaderOptions } from '../cluster/options.ts'
import type { Dependencies } from '../dependencies.ts'
import { runAndReportErrors } from '../errors.ts'
import type { WhyFlags } from './why.ts'

export function createWhyCommand(dependencies: Dependencies): Command {
  const command = new Command('why')
    .description("explain the root cause of an object's problems, and the next step")
    .argument(
      '[name]',
      'a campaign, model or profile, as NAME or KIND/NAME; a budget as pb/NAME; or hub, or operator; with --folder a campaign as NAME[@RUN] (default: the last run)',
    )
  addOutputOption(command, ['json'], 'print the findings as JSON')
  return addReaderOptions(addFolderOption(addFailOnOption(command))).action(
    (name: string | undefined, flags: WhyFlags) =>
      runAndReportErrors(async () => (await import('./why.ts')).explain(name, flags, dependencies)),
  )
}
