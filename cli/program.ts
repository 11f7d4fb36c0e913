// Assembles the commands of `tributary`. Each command loads its implementation lazily.
import { Command } from 'commander'
import { createJoinCommand, createSiteCommand } from '#site-agent/commands/commands.ts'
import packageDescription from '../package.json' with { type: 'json' }
import { createBackupCommand, createRestoreCommand } from './backup/command.ts'
import { createCheckCommand } from './check/command.ts'
import { createCompareCommand } from './compare/command.ts'
import { createRefitCommand } from './refit/command.ts'
import { createCompleteCommand, createCompletionCommand } from './completion/command.ts'
import { createDashboardCommand } from './dashboard/command.ts'
import { createDataCommand } from './data/command.ts'
import { createExportCommand } from './export/command.ts'
import { addCommands } from './help.ts'
import { createInitCommand } from './init/command.ts'
import { createKeysCommand } from './keys/command.ts'
import { createModelCommand } from './model/command.ts'
import { createNewCommand } from './new/command.ts'
import { createNodeCommand } from './node/command.ts'
import { createPlanCommand } from './plan/command.ts'
import { createPredictCommand } from './predict/command.ts'
import { createPreflightCommand } from './preflight/command.ts'
import { createPullCommand } from './pull/command.ts'
import { createPushCommand } from './push/command.ts'
import { createReplayCommand } from './replay/command.ts'
import { createRollbackCheckCommand } from './rollback-check/command.ts'
import { createRolloutCommand } from './rollout/command.ts'
import { createRunCommand } from './run/command.ts'
import { createServeCommand } from './serve/command.ts'
import { createSimulateCommand } from './simulate/command.ts'
import { addSharedSpellings } from './spellings.ts'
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
  addCommands(program, [
    createInitCommand(dependencies),
    createNewCommand(),
    createRunCommand(dependencies),
    createNodeCommand(),
    createReplayCommand(dependencies),
    createSimulateCommand(dependencies),
    createPlanCommand(),
    createPreflightCommand(dependencies),
    createStatusCommand(dependencies),
    createWhyCommand(dependencies),
    createCompareCommand(),
    createRefitCommand(),
    createWatchCommand(dependencies),
    createDashboardCommand(dependencies),
    createRolloutCommand(),
    createPushCommand(),
    createPullCommand(),
    createVersionsCommand(),
    createExportCommand(dependencies),
    createPredictCommand(),
    createServeCommand(dependencies),
    createJoinCommand(dependencies),
    createSiteCommand(dependencies),
    createCheckCommand(dependencies),
    createModelCommand(),
    createDataCommand(),
    createBackupCommand(dependencies),
    createRestoreCommand(dependencies),
    createRollbackCheckCommand(dependencies),
    createKeysCommand(dependencies),
    createCompletionCommand(),
    createCompleteCommand(program, dependencies),
  ])
  addSharedSpellings(program)
  return program
}
