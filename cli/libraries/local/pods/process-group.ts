// Runs a user's program in its own process group. As in a container, its children end with it. They also end if this
// process is killed.
import { spawn, type ChildProcess } from 'node:child_process'
import { appendFileSync, closeSync, openSync } from 'node:fs'
import { constants } from 'node:os'
import type { StartedProcess } from '#util/process/container-process.ts'

export interface GroupCommand {
  /** Program and arguments. */
  readonly command: readonly string[]
  readonly cwd: string
  readonly environment: Readonly<Record<string, string | undefined>>
  /** The file to which the output is appended. */
  readonly log: string
}

/** The codes that a shell uses. */
const EXIT = { notExecutable: 126, notFound: 127, signaled: 128 }

/** `read` returns when the pipe closes, which the kernel does however this process ends. */
const WATCHDOG = 'read _; kill -s KILL -- "-$1"'

export function startProcessGroup(options: GroupCommand): StartedProcess {
  const { command, cwd, environment, log } = options
  const [program = '', ...args] = command
  const output = openSync(log, 'a', 0o600)
  try {
    const stdio = ['ignore' as const, output, output]
    return supervise(spawn(program, args, { cwd, env: environment, detached: true, stdio }), options)
  } catch (error) {
    // Node.js emits the common errors and throws the others, such as ENOTDIR.
    return { exited: Promise.resolve(logStartError(error as Error, options)), kill: () => undefined }
  } finally {
    closeSync(output)
  }
}

function supervise(child: ChildProcess, options: GroupCommand): StartedProcess {
  const { pid } = child
  const watchdog = pid === undefined ? undefined : startWatchdog(pid)
  const kill = (signal: NodeJS.Signals): void => {
    try {
      if (pid !== undefined) process.kill(-pid, signal)
    } catch {
      // The group has no processes left.
    }
  }
  const exited: StartedProcess['exited'] = new Promise((resolve) => {
    child.once('error', (error) => {
      resolve(logStartError(error, options))
    })
    child.once('exit', (code, signal) => {
      kill('SIGKILL')
      watchdog?.kill('SIGKILL')
      resolve({ exitCode: code ?? EXIT.signaled + constants.signals[signal ?? 'SIGKILL'], message: '' })
    })
  })
  return { exited, kill }
}

/** It has its own group too, so that it survives a signal to ours. */
function startWatchdog(group: number): ChildProcess {
  return spawn('/bin/sh', ['-c', WATCHDOG, 'tributary-watchdog', String(group)], {
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
  }).on('error', () => undefined)
}

function logStartError(
  { code, message }: NodeJS.ErrnoException,
  { command: [program = ''], cwd, log }: GroupCommand,
): Awaited<StartedProcess['exited']> {
  const missing = program.includes('/')
    ? `no such file in ${cwd}, or the interpreter in its first line is missing`
    : 'command not found; install it, or activate the virtual environment that has it'
  const unsplit = /\s/.test(program)
    ? 'no such program; make each argument its own item of command, as in [python, train.py]'
    : undefined
  const reasons: Record<string, string> = {
    ENOENT: unsplit ?? missing,
    EACCES: 'not executable; run chmod +x on it',
  }
  appendFileSync(log, `tributary: cannot start ${program}: ${reasons[code ?? ''] ?? message}\n`)
  return { exitCode: code === 'ENOENT' ? EXIT.notFound : EXIT.notExecutable, message: '' }
}
