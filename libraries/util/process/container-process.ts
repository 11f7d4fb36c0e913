// Runs one container as a local process and restarts it with exponential backoff, as the kubelet does.
import type { Clock } from '../clock.ts'
import { sleepUnlessAborted } from '../sleep.ts'

export interface ProcessExit {
  readonly exitCode: number
  /** Contents of the termination log. */
  readonly message: string
  readonly atMs: number
}

export interface ContainerRun {
  readonly container: string
  readonly restarts: number
  readonly state: 'running' | 'ended' | 'waiting'
  /** Exit of the previous process, or of the current one if it has terminated. */
  readonly ended?: ProcessExit | undefined
  /** Delay before the next restart. */
  readonly delayMs?: number | undefined
}

export interface StartedProcess {
  /** Never rejects. */
  readonly exited: Promise<Omit<ProcessExit, 'atMs'>>
  kill(signal: 'SIGTERM' | 'SIGKILL'): void
}

export interface ContainerProcessOptions {
  readonly name: string
  readonly start: () => StartedProcess
  readonly restartPolicy: 'Always' | 'OnFailure' | 'Never'
  readonly graceMs: number
  readonly clock: Clock
  /** `isFinal` means that the container will not be restarted. */
  readonly onChange: (run: ContainerRun, isFinal: boolean) => Promise<void>
}

/** A process that has run for this long starts the delays anew. */
const STABLE_MS = 600_000
const RESTART_DELAYS_MS = [0, 10_000, 20_000, 40_000, 80_000, 160_000, 300_000]

export class ContainerProcess {
  readonly #options: ContainerProcessOptions
  readonly #stopping = new AbortController()
  readonly #done: Promise<void>
  #process: StartedProcess | undefined

  constructor(options: ContainerProcessOptions) {
    this.#options = options
    this.#done = this.#runWithRestarts()
  }

  /** Resolves when the process has exited. */
  async stop(signal: 'SIGTERM' | 'SIGKILL' = 'SIGTERM'): Promise<void> {
    const { graceMs, clock } = this.#options
    this.#stopping.abort()
    this.#process?.kill(signal)
    const cancel = clock.after(graceMs, () => this.#process?.kill('SIGKILL'))
    await this.#done
    cancel()
  }

  async #runWithRestarts(): Promise<void> {
    const { name: container, start, restartPolicy, clock, onChange } = this.#options
    const { signal } = this.#stopping
    const isStopping = (): boolean => signal.aborted
    let ended: ProcessExit | undefined
    let failures = 0
    for (let restarts = 0; !isStopping(); restarts++) {
      const startedMs = clock.monotonic()
      this.#process = start()
      await onChange({ container, restarts, state: 'running', ended }, false)
      ended = { ...(await this.#process.exited), atMs: clock.now() }
      this.#process = undefined
      if (isStopping()) return
      if (restartPolicy === 'Never' || (restartPolicy === 'OnFailure' && ended.exitCode === 0)) {
        await onChange({ container, restarts, state: 'ended', ended }, true)
        return
      }
      if (clock.monotonic() - startedMs >= STABLE_MS) failures = 0
      const delayMs = RESTART_DELAYS_MS[failures++] ?? Math.max(...RESTART_DELAYS_MS)
      const state = delayMs === 0 ? 'ended' : 'waiting'
      await onChange({ container, restarts, state, ended, delayMs }, false)
      await sleepUnlessAborted(delayMs, signal, clock)
    }
  }
}
