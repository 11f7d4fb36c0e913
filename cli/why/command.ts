// Defines the arguments of `tributary why`, which also runs as the plugin `kubectl tributary why`.
import { Command } from 'commander'
import { addFailOnOption, addOutputOption, addReaderOptions } from '../cluster/options.ts'
import type { Dependencies } from '../dependencies.ts'
import { runAndReportErrors } from '../errors.ts'
import type { WhyFlags } from './why.ts'

export function createWhyCommand(dependencies: Dependencies): Command {
  const command = new Command('why')
    .description("explain the root cause of an object's problems on a cluster, and the next step")
    .argument('<name>', 'a campaign, model or profile, as NAME or KIND/NAME; or hub, or operator')
  addOutputOption(command, ['json'], 'print the findings as JSON')
  return addReaderOptions(addFailOnOption(command)).action((name: string, flags: WhyFlags) =>
    runAndReportErrors(async () => (await import('./why.ts')).explain(name, flags, dependencies)),
  )
}
