// Runs a command with a timeout, and measures its processor time.
import { spawn } from 'node:child_process'
import { readProcessSeconds } from './processor-time.ts'

export interface CommandOptions {
  readonly limitMinutes: number
  readonly environment?: Readonly<Record<string, string>>
  /** Receives stdout and stderr. If unset, the command inherits them. */
  readonly onOutput?: (text: Buffer) => void
}

export interface CommandResult {
  /** The exit code, or 1 if the command failed to start or was killed. */
  readonly code: number
  /** Includes the command's children. */
  readonly processorSeconds: number
}

let countedSeconds = readProcessSeconds(process.pid).children

export function runCommand(argv: readonly string[], options: CommandOptions): Promise<CommandResult> {
  const { limitMinutes, environment, onOutput } = options
  const [command = '', ...commandLine] = argv
  return new Promise((resolve) => {
    const output = onOutput ? 'pipe' : 'inherit'
    const env = { ...process.env, ...environment }
    const child = spawn(command, commandLine, { env, stdio: ['ignore', output, output] })
    for (const stream of [child.stdout, child.stderr]) stream?.on('data', (text: Buffer) => onOutput?.(text))
    const timer = setTimeout(() => {
      process.stderr.write(`${argv.join(' ')}: timed out after ${limitMinutes} minutes; stopping it\n`)
      child.kill('SIGTERM')
    }, limitMinutes * 60_000)
    let processorSeconds = 0
    const end = (code: number): void => {
      clearTimeout(timer)
      resolve({ code, processorSeconds })
    }
    // The kernel adds a child's time to this process when the child exits.
    child.once('exit', () => {
      processorSeconds = readProcessSeconds(process.pid).children - countedSeconds
      countedSeconds += processorSeconds
    })
    child.once('error', (error) => {
      process.stderr.write(`${command}: ${error.message}\n`)
      end(1)
    })
    child.once('close', (code) => end(code ?? 1))
  })
}
