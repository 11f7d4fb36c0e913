// Vitest's worker process, extended in two ways: it measures each test file, and names the file when it dies.
import type { ChildProcess } from 'node:child_process'
import { appendFileSync } from 'node:fs'
import { getPriority, setPriority } from 'node:os'
import { relative } from 'node:path'
import {
  ForksPoolWorker,
  type PoolOptions,
  type PoolRunnerInitializer,
  type WorkerRequest,
} from 'vitest/node'
import { readProcessSeconds } from './processor-time.ts'

/** Environment variable with the file that receives one FileRun per line. */
export const FILE_RUNS = 'TRIBUTARY_TEST_FILE_RUNS'

export interface FileRun {
  readonly file: string
  readonly suite: string
  readonly seconds: number
  /** Includes the worker's start, its imports, and child processes that exited before the file ended. */
  readonly processorSeconds: number
  /** Set if the worker died. The file's processor time is then unknown. */
  readonly death?: string
}

/** `niceness` lowers the priority of the workers and their children. */
export function createPool(niceness = 0): PoolRunnerInitializer {
  return { name: 'measured', createPoolWorker: (options) => new MeasuredWorker(options, niceness) }
}

class MeasuredWorker extends ForksPoolWorker {
  override readonly name = 'measured'
  readonly #project: PoolOptions['project']
  readonly #niceness: number
  #running: { readonly file: string; readonly startMs: number } | undefined
  #countedSeconds = 0
  #hasLeftovers = false

  constructor(options: PoolOptions, niceness: number) {
    super(options)
    this.#project = options.project
    this.#niceness = niceness
  }

  override async start(): Promise<void> {
    await super.start()
    // Vitest declares the process as private. main.test.ts fails if a release renames it.
    const child = Reflect.get(this, 'fork') as ChildProcess
    const { pid } = child
    if (pid === undefined) return
    if (this.#niceness > getPriority()) setPriority(pid, this.#niceness)
    child.on('message', ({ type, leftovers }: { type?: string; leftovers?: string[] }) => {
      if (type === 'leftovers') {
        this.#hasLeftovers = true
        process.stderr.write(`${this.#running?.file} left running: ${leftovers?.join(', ')}\n`)
      }
      if (type === 'testfileFinished') this.#record({ processorSeconds: this.#takeSeconds(pid) })
    })
    child.on('exit', (code, signal) => {
      const death = `its worker ${signal === null ? `exited with status ${code}` : `was killed by ${signal}`}`
      if (this.#running) process.stderr.write(`${this.#running.file}: ${death}\n`)
      this.#record({ processorSeconds: 0, death })
    })
  }

  override send(message: WorkerRequest): void {
    if (message.type === 'run') {
      const files = message.context.files.map(({ filepath }) => relative(this.#project.config.root, filepath))
      this.#running = { file: files.join(', '), startMs: performance.now() }
    }
    super.send(message)
  }

  /** See leftovers.ts. */
  canReuse(): boolean {
    return !this.#hasLeftovers
  }

  #takeSeconds(pid: number): number {
    const { own, children } = readProcessSeconds(pid)
    const seconds = own + children - this.#countedSeconds
    this.#countedSeconds += seconds
    return seconds
  }

  #record(result: Pick<FileRun, 'processorSeconds' | 'death'>): void {
    if (!this.#running) return
    const { file, startMs } = this.#running
    this.#running = undefined
    const run: FileRun = {
      file,
      suite: this.#project.name,
      seconds: (performance.now() - startMs) / 1000,
      ...result,
    }
    const output = process.env[FILE_RUNS]
    if (output !== undefined) appendFileSync(output, `${JSON.stringify(run)}\n`)
  }
}
