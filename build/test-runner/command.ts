// Runs a suite's command with a timeout, optionally at a lower CPU priority.
import { spawn } from 'node:child_process'

export interface CommandOptions {
  readonly limitMinutes: number
  readonly lowPriority: boolean
  /** Receives stdout and stderr. If unset, the command inherits them. */
  readonly onOutput?: ((text: Buffer) => void) | undefined
}

/** At nice 5 a process still gets a third of the normal CPU share. Tests need that much to meet their timeouts. */
const LOW_PRIORITY = ['nice', '-n', '5']

/** Returns the exit code, or 1 if the command failed to start or was killed. */
export function runCommand(argv: readonly string[], options: CommandOptions): Promise<number> {
  const { limitMinutes, lowPriority, onOutput } = options
  const [command = '', ...commandLine] = lowPriority ? [...LOW_PRIORITY, ...argv] : argv
  return new Promise((resolve) => {
    const output = onOutput ? 'pipe' : 'inherit'
    const child = spawn(command, commandLine, { stdio: ['ignore', output, output] })
    for (const stream of [child.stdout, child.stderr]) stream?.on('data', (text: Buffer) => onOutput?.(text))
    const timer = setTimeout(() => {
      process.stderr.write(`${argv.join(' ')}: timed out after ${limitMinutes} minutes; stopping it\n`)
      child.kill('SIGTERM')
    }, limitMinutes * 60_000)
    const end = (code: number): void => {
      clearTimeout(timer)
      resolve(code)
    }
    child.once('error', (error) => {
      process.stderr.write(`${command}: ${error.message}\n`)
      end(1)
    })
    child.once('close', (code) => end(code ?? 1))
  })
}
