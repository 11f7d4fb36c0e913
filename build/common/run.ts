// Runs a command without a shell, with a timeout and bounded output. Errors include the tail of stderr.
import { spawn } from 'node:child_process'
import { once } from 'node:events'

export interface RunOptions {
  readonly input?: string
  readonly timeoutMs?: number
  readonly cwd?: string
  /** Added to the inherited environment. */
  readonly environment?: Readonly<Record<string, string>>
  readonly onStderr?: (text: string) => void
}

export class CommandError extends Error {
  readonly exitCode: number | null
  readonly stderr: string

  constructor(commandLine: string, outcome: { exitCode: number | null; reason: string; stderr: string }) {
    const stderrTail = outcome.stderr.trim().slice(-4000)
    super(`${commandLine}: ${outcome.reason}${stderrTail === '' ? '' : `\n${stderrTail}`}`)
    this.name = 'CommandError'
    this.exitCode = outcome.exitCode
    this.stderr = outcome.stderr
  }
}

const outputLimit = 64 * 1024 * 1024
const defaultTimeoutMs = 120_000

/** Returns the command's stdout. Throws CommandError on a non-zero exit. */
export async function run(
  command: string,
  args: readonly string[],
  options: RunOptions = {},
): Promise<string> {
  const { environment, cwd, timeoutMs = defaultTimeoutMs } = options
  const settings = Object.entries(environment ?? {}).map(([name, value]) => `${name}=${value}`)
  const child = environment
    ? spawn('env', [...settings, command, ...args], { cwd })
    : spawn(command, args, { cwd })
  // The timer of spawn's own `timeout` would keep this process alive after a command that cannot start.
  const timer = setTimeout(() => child.kill('SIGKILL'), timeoutMs)
  child.on('close', () => clearTimeout(timer))
  const stdout = collect(child.stdout, () => child.kill('SIGKILL'))
  const stderr = collect(child.stderr, () => child.kill('SIGKILL'), options.onStderr)
  // Ignore EPIPE from a command that exits without reading its input; the exit code reports any failure.
  child.stdin.on('error', () => undefined)
  child.stdin.end(options.input ?? '')
  const commandLine = [command, ...args].join(' ').slice(0, 400)
  const [exitCode, signal] = (await once(child, 'close').catch((cause: unknown) => {
    const reason = `cannot start: ${(cause as Error).message}`
    throw new CommandError(commandLine, { exitCode: null, reason, stderr: '' })
  })) as [number | null, NodeJS.Signals | null]
  if (exitCode !== 0) {
    const reason =
      signal === null
        ? `exit code ${String(exitCode)}`
        : `killed by ${signal} (timeout ${String(timeoutMs)} ms)`
    throw new CommandError(commandLine, { exitCode, reason, stderr: stderr() })
  }
  return stdout()
}

/** Like run, but returns undefined on failure. For cleanup and existence checks. */
export async function tryRun(
  command: string,
  args: readonly string[],
  options: RunOptions = {},
): Promise<string | undefined> {
  try {
    return await run(command, args, options)
  } catch (error) {
    if (error instanceof CommandError) return undefined
    throw error
  }
}

function collect(
  stream: NodeJS.ReadableStream,
  onOverflow: () => void,
  onText?: (text: string) => void,
): () => string {
  const chunks: Buffer[] = []
  let size = 0
  stream.on('data', (chunk: Buffer) => {
    size += chunk.length
    if (size > outputLimit) onOverflow()
    else chunks.push(chunk)
    onText?.(chunk.toString('utf8'))
  })
  return () => Buffer.concat(chunks).toString('utf8')
}
