// Runs a folder's own programs with the user's permissions. One that fails is restarted with backoff, and all end with
// this process, even if it is killed.
import { join } from 'node:path'
import type { Clock } from '#util/clock.ts'
import type { Program } from '../folder/programs.ts'
import { ContainerProcess, type ContainerRun } from '#util/process/container-process.ts'
import { startProcessGroup, type GroupCommand } from '../pods/process-group.ts'
import { LogFollower } from './follow-log.ts'

export interface ProgramOptions extends Pick<GroupCommand, 'cwd' | 'environment'> {
  /** Replacements for the first word of a command. */
  readonly aliases: ReadonlyMap<string, readonly string[]>
  /** An existing directory. */
  readonly logDir: string
  readonly clock: Clock
  /** Receives the programs' output and exits. */
  readonly print: (line: string) => void
  /** Also receives the output. */
  readonly onOutput?: (line: string) => void
}

const GRACE_MS = 5_000
const POLL_MS = 200

/** Returns a function that stops the program. */
export function startProgram({ name, command }: Program, options: ProgramOptions): () => Promise<void> {
  const { cwd, environment, aliases, logDir, clock, print, onOutput } = options
  const log = join(logDir, `${name}.log`)
  const follower = new LogFollower(log, (line) => {
    print(`${name} | ${line}`)
    onOutput?.(line)
  })
  const timer = setInterval(() => follower.poll(), POLL_MS)
  const [first = '', ...args] = command
  const words = [...(aliases.get(first) ?? [first]), ...args]
  const running = new ContainerProcess({
    name,
    clock,
    restartPolicy: 'OnFailure',
    graceMs: GRACE_MS,
    start: () => startProcessGroup({ command: words, cwd, environment, log }),
    onChange: (run, isFinal) => {
      if (run.state !== 'running') {
        follower.flush()
        print(isFinal ? `program ${name} has finished` : formatFailure(run, log))
      }
      return Promise.resolve()
    },
  })
  return async () => {
    await running.stop()
    clearInterval(timer)
    follower.close()
  }
}

function formatFailure({ container, ended, delayMs = 0 }: ContainerRun, log: string): string {
  const when = delayMs === 0 ? 'now' : `in ${delayMs / 1000} s`
  return `warning: program ${container} exited with status ${ended?.exitCode ?? ''} and restarts ${when}; log: ${log}`
}
