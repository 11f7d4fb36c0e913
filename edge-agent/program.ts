// Runs one edge command, and loads only that command's code from actions/.
import { destination, pino } from 'pino'

import { LOG_FORMAT } from '#util/log.ts'

import { type Context, type Dependencies, softwareVersion } from './actions/context.ts'
import { type CommonFlags, createCli } from './commands.ts'
import { disableOptimizers, returnUnusedMemory } from './footprint.ts'
import { runAndExit } from './shutdown.ts'

type Action<Flags> = (flags: Flags, context: Context) => Promise<unknown>

/** @param args command-line arguments, without the program name */
export async function runEdgeProgram(args: readonly string[], dependencies: Dependencies): Promise<void> {
  // Log synchronously: a killed process would otherwise lose its last lines.
  const log = pino({ ...LOG_FORMAT, name: 'tributary-edge' }, destination({ sync: true }))
  const toAction =
    <Flags extends CommonFlags>(load: () => Promise<Action<Flags>>) =>
    async (flags: Flags): Promise<void> => {
      returnUnusedMemory()
      const work = async (shutdown: AbortController) => {
        const action = await load()
        return await action(flags, { ...dependencies, log, shutdown })
      }
      await runAndExit(work, { log, terminationLog: flags.terminationLog })
    }
  const program = createCli(softwareVersion, {
    train: toAction(async () => (await import('./actions/train.ts')).train),
    preflight: toAction(async () => (await import('./actions/preflight.ts')).preflight),
    prepare: toAction(async () => (await import('./actions/prepare.ts')).prepare),
    serve: toAction(async () => (await import('./actions/serve.ts')).serve),
    agent: toAction(async () => (await import('./actions/agent.ts')).agent),
    aggregate: toAction(async () => (await import('./actions/aggregate.ts')).aggregate),
    collect: toAction(async () => (await import('./actions/collect.ts')).collect),
    fetch: toAction(async () => {
      disableOptimizers()
      return (await import('./actions/fetch.ts')).fetchModels
    }),
    override: async (...overrideArgs) => {
      const { runOverrideCommand } = await import('./actions/override.ts')
      await runOverrideCommand(overrideArgs, dependencies)
    },
  })
  await program.parseAsync(args, { from: 'user' })
}
