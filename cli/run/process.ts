// Connects `tributary run` to the current process: clock, signals, output and exit status.
import { rmSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { pino } from 'pino'
import { getErrorMessage } from '#util/errors.ts'
import { FileError } from '#util/files/bounded.ts'
import { LOG_FORMAT } from '#util/log.ts'
import { InvalidFolderError } from '#local/folder/errors.ts'
import { createFetch } from '#federation/storage/http/client.ts'
import { withRetries } from '#federation/storage/http/retry.ts'
import { createClock } from '#util/clock.ts'
import type { Dependencies } from '../dependencies.ts'
import { ignoreClosedPipe } from '../output/print.ts'
import type { LocalRuntime } from './local-campaign.ts'
import type { RunFlags } from './context.ts'
import { runFolder } from './run.ts'
import { Screen } from './screen.ts'

const EXIT = { completed: 0, failed: 1, refused: 2, interrupted: 130 }
const STANDARD_ERROR = 2

/** `root` is an empty state directory, which is removed on exit. */
export async function runAndExit(
  folder: string,
  flags: RunFlags,
  root: string,
  dependencies: Dependencies,
): Promise<never> {
  const exit = (status: number): never => {
    // A child process that is still starting may write to the compile cache in `root`.
    rmSync(root, { recursive: true, force: true, maxRetries: 3 })
    process.exit(status)
  }
  const signal = watchSignals(flags)
  ignoreClosedPipe()
  const { stdout } = process
  const isBrief = stdout.isTTY && dependencies.environment['TERM'] !== 'dumb' && !flags.verbose
  const screen = isBrief ? new Screen(stdout) : undefined
  const print = (text: string): void => (screen ? screen.print(text) : void stdout.write(`${text}\n`))
  try {
    const runtime = createLocalRuntime(dependencies)
    const isCompleted = await runFolder({ ...flags, folder, root, runtime, signal, print, screen })
    if (signal.aborted) return exit(EXIT.interrupted)
    return exit(isCompleted ? EXIT.completed : EXIT.failed)
  } catch (error) {
    if (signal.aborted) return exit(EXIT.interrupted)
    process.stderr.write(`${getErrorMessage(error)}\n`)
    const isInvalidInput = error instanceof InvalidFolderError || error instanceof FileError
    return exit(isInvalidInput ? EXIT.refused : EXIT.failed)
  }
}

function watchSignals({ keepReadings }: RunFlags): AbortSignal {
  const interrupted = new AbortController()
  // A second signal ends the process at once. With `--keep-readings`, the readings are saved before that.
  for (const name of ['SIGINT', 'SIGTERM'] as const) {
    process.once(name, () => {
      interrupted.abort(new Error(`received ${name}`))
    })
  }
  // A closed terminal must not lose the readings. Writing to it then fails.
  if (keepReadings)
    process.on('SIGHUP', () => {
      for (const stream of [process.stdout, process.stderr])
        stream.removeAllListeners('error').on('error', () => undefined)
      interrupted.abort(new Error('received SIGHUP'))
    })
  return interrupted.signal
}

/** As in a container, Tributary's child processes inherit no environment variables except these search paths. */
const INHERITED = [
  'PATH',
  'HOME',
  'TMPDIR',
  'NODE_COMPILE_CACHE',
  'NODE_DISABLE_COMPILE_CACHE',
  'LD_LIBRARY_PATH',
  'VK_ICD_FILENAMES',
]

function createLocalRuntime({ entry, environment, now, random }: Dependencies): LocalRuntime {
  const level = environment['TRIBUTARY_LOG_LEVEL'] ?? 'fatal'
  const variables = INHERITED.map((name) => [name, environment[name] ?? ''] as const)
  return {
    clock: createClock({ now, monotonic: () => performance.now() }),
    random,
    // Logging is quiet by default, because status conditions report everything that users need.
    log: pino({ ...LOG_FORMAT, level }, pino.destination(STANDARD_ERROR)),
    fetch: withRetries(createFetch(environment)),
    entry,
    program: [process.execPath, ...process.execArgv, fileURLToPath(entry), 'edge'],
    environment: Object.fromEntries(variables.filter(([, value]) => value !== '')),
    userEnvironment: environment,
  }
}
