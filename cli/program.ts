// Assembles the commands of `tributary`. Each command loads its implementation lazily.
import { Command, Option } from 'commander'
import packageDescription from '../package.json' with { type: 'json' }
import { createCheckCommand } from './check/command.ts'
import { createCompareCommand } from './compare/command.ts'
import { createCompleteCommand, createCompletionCommand } from './completion/command.ts'
import { createDashboardCommand } from './dashboard/command.ts'
import { createDataCommand } from './data/command.ts'
import { createExportCommand } from './export/command.ts'
import { createModelCommand } from './model/command.ts'
import { createNewCommand } from './new/command.ts'
import { createNodeCommand } from './node/command.ts'
import { createPlanCommand } from './plan/command.ts'
import { createPullCommand } from './pull/command.ts'
import { createPushCommand } from './push/command.ts'
import { createReplayCommand } from './replay/command.ts'
import { createRolloutCommand } from './rollout/command.ts'
import { createRunCommand } from './run/command.ts'
import { createServeCommand } from './serve/command.ts'
import { createSimulateCommand } from './simulate/command.ts'
import { createStatusCommand } from './status/command.ts'
import type { Dependencies } from './dependencies.ts'
import { createVersionsCommand } from './versions/command.ts'
import { createWatchCommand } from './watch/command.ts'
import { createWhyCommand } from './why/command.ts'

export function createProgram(dependencies: Dependencies): Command {
  const program = new Command('tributary')
    .description('Federated learning as a Kubernetes resource, locally or on a cluster')
    .version(packageDescription.version)
    // Leaves `pull --version` to the subcommand.
    .enablePositionalOptions()
  program.addCommand(createNewCommand())
  program.addCommand(createRunCommand(dependencies))
  program.addCommand(createNodeCommand())
  program.addCommand(createReplayCommand(dependencies), { hidden: true })
  program.addCommand(createSimulateCommand(dependencies))
  program.addCommand(createPlanCommand())
  program.addCommand(createStatusCommand(dependencies))
  program.addCommand(createWhyCommand(dependencies))
  program.addCommand(createCompareCommand())
  program.addCommand(createWatchCommand(dependencies))
  program.addCommand(createDashboardCommand(dependencies))
  program.addCommand(createRolloutCommand())
  program.addCommand(createPushCommand())
  program.addCommand(createPullCommand())
  program.addCommand(createVersionsCommand())
  program.addCommand(createExportCommand(dependencies))
  program.addCommand(createServeCommand(dependencies))
  program.addCommand(createCheckCommand())
  program.addCommand(createModelCommand())
  program.addCommand(createDataCommand())
  program.addCommand(createCompletionCommand())
  program.addCommand(createCompleteCommand(program, dependencies), { hidden: true })
  for (const command of program.commands) inheritVersionFlag(program, command)
  return program
}

/** Releases up to 0.2.0 accept --version after any command. */
function inheritVersionFlag(program: Command, command: Command): void {
  if (command.options.some(({ long }) => long === '--version')) return
  command
    .addOption(new Option('-V, --version').hideHelp())
    .on('option:version', () => program.parse(['--version'], { from: 'user' }))
}
