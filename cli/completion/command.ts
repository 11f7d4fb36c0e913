// Defines `tributary completion`, and the hidden command that its scripts call.
import { Argument, Command } from 'commander'
import type { Dependencies } from '../dependencies.ts'
import { runAndReportErrors } from '../errors.ts'
import { print } from '../output/print.ts'
import { SCRIPTS } from './scripts.ts'

export function createCompletionCommand(): Command {
  const description =
    'kubectl prints the program kubectl_complete-tributary, which completes `kubectl tributary`'
  return new Command('completion')
    .description('print a script that completes commands, flags and the names of objects')
    .addArgument(new Argument('<shell>', description).choices(Object.keys(SCRIPTS)))
    .action((shell: keyof typeof SCRIPTS) => runAndReportErrors(() => print(SCRIPTS[shell])))
}

/** Add it as a hidden command. Callers put `--` before the words. */
export function createCompleteCommand(program: Command, dependencies: Dependencies): Command {
  return new Command('__complete').argument('[words...]').action(async (words: string[]) => {
    const { completeAndExit } = await import('./complete.ts')
    await completeAndExit(program, words, dependencies)
  })
}
