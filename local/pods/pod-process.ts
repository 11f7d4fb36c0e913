// Runs one pod as a local process and restarts it with exponential backoff, as the kubelet does.
import { spawn, type ChildProcess } from 'node:child_process'
import { closeSync, mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Pod } from '#operator/kube/resources.ts'
import { sleepUnlessAborted } from '#lib/sleep.ts'
import type { Clock } from '#lib/clock.ts'
import type { Command } from './command.ts'
import { buildPodStatus, type ProcessExit } from './status.ts'

export interface PodProcessOptions {
  readonly pod: Pod
  readonly command: Command
  /** Executable and arguments of the edge program. */
  readonly program: readonly string[]
  readonly environment: Readonly<Record<string, string>>
  readonly podDir: string
  readonly clock: Clock
  readonly updateStatus: (status: NonNullable<Pod['status']>) => Promise<void>
}

const RESTART_DELAYS_MS = [0, 10_000, 20_000, 40_000, 80_000, 160_000, 300_000]
/** 128 + SIGKILL. */
const KILLED_EXIT_CODE = 137
const DEFAULT_GRACE_SECONDS = 30
const LOG = 'log'

export class PodProcess {
  readonly #options: PodProcessOptions
  readonly #stopping = new AbortController()
  readonly #done: Promise<void>
  #child: ChildProcess | undefined

  constructor(options: PodProcessOptions) {
    this.#options = options
    this.#done = this.#runWithRestarts()
  }

  /** Resolves when the process has exited. */
  async stop(): Promise<void> {
    const { pod, clock } = this.#options
    this.#stopping.abort()
    this.#child?.kill('SIGTERM')
    const grace = (pod.spec?.terminationGracePeriodSeconds ?? DEFAULT_GRACE_SECONDS) * 1000
    const cancel = clock.after(grace, () => this.#child?.kill('SIGKILL'))
    await this.#done
    cancel()
  }

  async #runWithRestarts(): Promise<void> {
    const { pod, clock, updateStatus } = this.#options
    const { signal } = this.#stopping
    const isStopping = (): boolean => signal.aborted
    const container = pod.spec?.containers[0]?.name ?? ''
    let ended: ProcessExit | undefined
    for (let restarts = 0; !isStopping(); restarts++) {
      const running = this.#runOnce()
      await updateStatus(buildPodStatus({ container, restarts, state: 'running', ended }, false))
      ended = await running
      if (isStopping()) return
      if (isFinalExit(pod, ended)) {
        await updateStatus(buildPodStatus({ container, restarts, state: 'ended', ended }, true))
        return
      }
      const delayMs = RESTART_DELAYS_MS[restarts] ?? Math.max(...RESTART_DELAYS_MS)
      const state = delayMs === 0 ? 'ended' : 'waiting'
      await updateStatus(buildPodStatus({ container, restarts, state, ended, delayMs }, false))
      await sleepUnlessAborted(delayMs, signal, clock)
    }
  }

  async #runOnce(): Promise<ProcessExit> {
    const { command, program, podDir, clock, environment } = this.#options
    for (const folder of [podDir, ...command.folders]) mkdirSync(folder, { recursive: true })
    const terminationLog = join(podDir, 'termination-log')
    writeFileSync(terminationLog, '')
    const log = openSync(join(podDir, LOG), 'a')
    const [executable = '', ...first] = program
    const child = spawn(
      executable,
      [...first, ...command.arguments, `--termination-log=${terminationLog}`],
      // The child uses the IPC channel to detect that this process has exited.
      { env: { ...environment, ...command.environment }, stdio: ['ignore', log, log, 'ipc'] },
    )
    this.#child = child
    const exitCode = await new Promise<number>((resolve) => {
      child.once('error', () => {
        resolve(KILLED_EXIT_CODE)
      })
      child.once('exit', (code) => {
        resolve(code ?? KILLED_EXIT_CODE)
      })
    })
    closeSync(log)
    return { exitCode, message: readFileSync(terminationLog, 'utf8'), atMs: clock.now() }
  }
}

function isFinalExit({ spec }: Pod, { exitCode }: ProcessExit): boolean {
  const policy = spec?.restartPolicy ?? 'Always'
  return policy === 'Never' || (policy === 'OnFailure' && exitCode === 0)
}
