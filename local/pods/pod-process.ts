// Runs one pod as a local process and restarts it with exponential backoff, as the kubelet does.
import { spawn, type ChildProcess } from 'node:child_process'
import { closeSync, mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Clock } from '#operator/kube/clock.ts'
import { sleep } from '#operator/kube/clock.ts'
import type { Pod } from '#operator/kube/resources.ts'
import type { Command } from './command.ts'
import { podStatus, type Ended } from './status.ts'

export interface PodProcessOptions {
  readonly pod: Pod
  readonly command: Command
  /** Executable and arguments of the edge program. */
  readonly program: readonly string[]
  /** Environment variables passed to every process. */
  readonly environment: Readonly<Record<string, string>>
  /** The pod's private directory. */
  readonly own: string
  readonly clock: Clock
  readonly tell: (status: NonNullable<Pod['status']>) => Promise<void>
}

const RESTART_DELAYS_MS = [0, 10_000, 20_000, 40_000, 80_000, 160_000, 300_000]
/** Exit code for a process killed by a signal (128 + SIGKILL). */
const KILLED = 137
const DEFAULT_GRACE_SECONDS = 30
const LOG = 'log'

export class PodProcess {
  readonly #options: PodProcessOptions
  readonly #stopping = new AbortController()
  readonly #done: Promise<void>
  #child: ChildProcess | undefined

  constructor(options: PodProcessOptions) {
    this.#options = options
    this.#done = this.#live()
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

  async #live(): Promise<void> {
    const { pod, clock, tell } = this.#options
    const { signal } = this.#stopping
    const isStopping = (): boolean => signal.aborted
    const container = pod.spec?.containers[0]?.name ?? ''
    let ended: Ended | undefined
    for (let restarts = 0; !isStopping(); restarts++) {
      const running = this.#run()
      await tell(podStatus({ container, restarts, state: 'running', ended }, false))
      ended = await running
      if (isStopping()) return
      if (isOver(pod, ended)) {
        await tell(podStatus({ container, restarts, state: 'ended', ended }, true))
        return
      }
      const delayMs = RESTART_DELAYS_MS[restarts] ?? Math.max(...RESTART_DELAYS_MS)
      const state = delayMs === 0 ? 'ended' : 'waiting'
      await tell(podStatus({ container, restarts, state, ended, delayMs }, false))
      await sleep(clock, delayMs, signal)
    }
  }

  async #run(): Promise<Ended> {
    const { command, program, own, clock, environment } = this.#options
    for (const folder of [own, ...command.folders]) mkdirSync(folder, { recursive: true })
    const lastWords = join(own, 'termination-log')
    writeFileSync(lastWords, '')
    const log = openSync(join(own, LOG), 'a')
    const [executable = '', ...first] = program
    const child = spawn(
      executable,
      [...first, ...command.arguments, `--termination-log=${lastWords}`],
      // The child uses the IPC channel to detect that this process has exited.
      { env: { ...environment, ...command.environment }, stdio: ['ignore', log, log, 'ipc'] },
    )
    this.#child = child
    const exitCode = await new Promise<number>((resolve) => {
      child.once('error', () => {
        resolve(KILLED)
      })
      child.once('exit', (code) => {
        resolve(code ?? KILLED)
      })
    })
    closeSync(log)
    return { exitCode, message: readFileSync(lastWords, 'utf8'), atMs: clock.now() }
  }
}

function isOver({ spec }: Pod, { exitCode }: Ended): boolean {
  const policy = spec?.restartPolicy ?? 'Always'
  return policy === 'Never' || (policy === 'OnFailure' && exitCode === 0)
}
