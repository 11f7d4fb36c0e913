// Runs one edge command, and loads only that command's code from actions/.
import { destination, pino } from 'pino'

import { LOG_FORMAT } from '#util/log.ts'

import { type Context, type Dependencies, softwareVersion } from './actions/context.ts'
import { type CommonFlags, createCli } from './commands.ts'
import { disableOptimizers, returnUnusedMemory } from './footprint.ts'
import { runAndExit, SURGE_GRACE_MS } from './shutdown.ts'

type Action<Flags> = (flags: Flags, context: Context) => Promise<unknown>

/** @param args command-line arguments, without the program name */
export async function runEdgeProgram(args: readonly string[], dependencies: Dependencies): Promise<void> {
  // Log synchronously: a killed process would otherwise lose its last lines.
  const log = pino({ ...LOG_FORMAT, name: 'tributary-edge' }, destination({ sync: true }))
  const toAction =
    <Flags extends CommonFlags>(load: () => Promise<Action<Flags>>, graceMs?: number) =>
    async (flags: Flags): Promise<void> => {
      returnUnusedMemory()
      const work = async (shutdown: AbortController) => {
        const action = await load()
        return await action(flags, { ...dependencies, log, shutdown })
      }
      await runAndExit(work, { log, terminationLog: flags.terminationLog, graceMs })
    }
  const servingGraceMs = dependencies.environment['TRIBUTARY_SURGE'] === 'true' ? SURGE_GRACE_MS : undefined
  const program = createCli(softwareVersion, {
    train: toAction(async () => (await import('./actions/train.ts')).train),
    preflight: toAction(async () => (await import('./actions/preflight.ts')).preflight),
    prepare: toAction(async () => (await import('./actions/prepare.ts')).prepare),
    serve: toAction(async () => (await import('./actions/serve.ts')).serve, servingGraceMs),
    awaitReady: async () => {
      const { awaitReadySignal } = await import('./model-server/handover/ready-signal.ts')
      if (!(await awaitReadySignal(dependencies.environment['TRIBUTARY_POD_UID'])))
        program.error('the agent has not yet loaded the models that this node served before; see its log')
    },
    agent: toAction(async () => (await import('./actions/agent.ts')).agent),
    aggregate: toAction(async () => (await import('./actions/aggregate.ts')).aggregate),
    collect: toAction(async () => (await import('./actions/collect.ts')).collect),
    writeExample: toAction(async () => (await import('./actions/example.ts')).writeExample),
    checkExample: toAction(async () => (await import('./actions/example.ts')).checkExample),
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
