// Runs a command that the owner has registered, in place of a container trainer. Its arguments and environment have
// nothing of the center's.
import { execFile, spawn } from 'node:child_process'
import { chmod, chown, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { Context } from '#edge-agent/actions/context.ts'
import { SettingsError } from '#edge-agent/settings-error.ts'
import { createClock } from '#util/clock.ts'
import { ContainerProcess, type ContainerRun, type StartedProcess } from '#util/process/container-process.ts'
import type { RegisteredTrainer } from '../policy.ts'
import type { LocalDataset } from '../review/dataset.ts'

/**
 * Kills the command and its children when standard input closes. That works where a signal does not: for another user,
 * and after this process was killed.
 */
const SUPERVISE = 'exec 3<&0; (read _ <&3; kill -s KILL 0) & umask 007; env "$@" </dev/null 3<&-'

interface RunningTrainer extends AsyncDisposable {
  readonly sharedDir: string
  restart(): void
}

export async function startRegisteredTrainer(
  { command, user }: RegisteredTrainer,
  { dir, path, files }: LocalDataset,
  { log, now }: Context,
): Promise<RunningTrainer> {
  // The trainer may not enter the state directory.
  const sharedDir = await mkdtemp(join(tmpdir(), 'tributary-trainer-'))
  if (user) await shareWith(user, sharedDir)
  const data =
    files === undefined
      ? [`TRIBUTARY_DATA=${path}`]
      : [`TRIBUTARY_DATA=${dir}`, `TRIBUTARY_DATA_FILES=${files}`]
  const supervised = [
    '/bin/sh',
    '-c',
    SUPERVISE,
    'trainer',
    `TRIBUTARY_TRAINER=${sharedDir}`,
    'PYTHONUNBUFFERED=1',
    ...data,
    ...command,
  ]
  const [program = '', ...args] = user ? ['sudo', '-nHu', user, ...supervised] : supervised
  let kill = (): void => undefined
  const start = (): StartedProcess => {
    const child = spawn(program, args, { cwd: '/', detached: true, stdio: ['pipe', 2, 2] })
    kill = () => void child.stdin?.destroy()
    const exited: StartedProcess['exited'] = new Promise((resolve) => {
      child.once('error', ({ message }) => resolve({ exitCode: 127, message }))
      child.once('exit', (code, signal) => resolve({ exitCode: code ?? 137, message: signal ?? '' }))
    })
    return { exited: exited.finally(kill), kill }
  }
  const onChange = ({ state, ended }: ContainerRun): Promise<void> => {
    if (state !== 'running')
      log.warn({ code: ended?.exitCode, error: ended?.message }, 'the trainer has exited; restarting it')
    return Promise.resolve()
  }
  const clock = createClock({ now, monotonic: () => performance.now() })
  const running = new ContainerProcess({
    name: 'trainer',
    start,
    restartPolicy: 'Always',
    graceMs: 0,
    clock,
    onChange,
  })
  return {
    sharedDir,
    restart: () => kill(),
    [Symbol.asyncDispose]: async () => {
      await running.stop()
      await rm(sharedDir, { recursive: true, force: true })
    },
  }
}

async function shareWith(user: string, dir: string): Promise<void> {
  try {
    const { stdout } = await promisify(execFile)('id', ['-g', user], { timeout: 30_000 })
    await chown(dir, -1, Number(stdout))
  } catch {
    await rm(dir, { recursive: true })
    throw new SettingsError(
      `the trainer's user ${user} must exist, and the site's user must be in its primary group`,
    )
  }
  // New files and the socket then belong to that group, which may write to them.
  await chmod(dir, 0o2770)
  process.umask(0o007)
}
