// A killable child process for tests. It takes its settings as a JSON argument and signals readiness on stdout.
import { spawn, type ChildProcess } from 'node:child_process'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'

import { COMPILE_CACHE_ENV, resolveEntry } from '#util/process/testing/bundles.ts'

/** If the process exits before it is ready, the error quotes this many lines of its output. */
const LAST_LINES = 20

export interface ProgramFile {
  readonly entry: URL
  /** Modules imported before the entry file. */
  readonly preloads: readonly URL[]
}

export class KillableProcess {
  readonly #file: ProgramFile
  #child: ChildProcess | undefined
  /** Resolves when the current child exits. Shared by all waiters. */
  #exited: Promise<unknown> = Promise.resolve()

  constructor(file: ProgramFile) {
    this.#file = file
  }

  /** @param parseReady parses the readiness line and returns undefined for any other line */
  protected async launch<Ready>(
    settings: object,
    parseReady: (line: string) => Ready | undefined,
  ): Promise<Ready> {
    const { entry, preloads } = this.#file
    const imports = preloads.flatMap(({ href }) => ['--import', href])
    const program = fileURLToPath(resolveEntry(entry, preloads))
    const child = spawn(process.execPath, [...imports, program, JSON.stringify(settings)], {
      stdio: ['ignore', 'pipe', 'inherit'],
      env: { ...process.env, ...COMPILE_CACHE_ENV },
    })
    this.#child = child
    this.#exited = new Promise((resolve) => child.once('exit', resolve))
    const last: string[] = []
    return await new Promise((resolve, reject) => {
      createInterface(child.stdout).on('line', (line) => {
        last.splice(0, last.length - LAST_LINES + 1)
        last.push(line)
        const ready = parseReady(line)
        if (ready !== undefined) resolve(ready)
      })
      child.once('error', reject)
      child.once('exit', () => reject(new Error(`${entry.pathname} did not start: ${last.join('\n')}`)))
    })
  }

  get isRunning(): boolean {
    return this.#child?.exitCode === null && this.#child.signalCode === null
  }

  /** The exit code. Undefined while the process runs or if a signal killed it. */
  get exitCode(): number | undefined {
    return this.#child?.exitCode ?? undefined
  }

  async waitForExit(): Promise<void> {
    await this.#exited
  }

  /** Sends SIGKILL without waiting for the exit. */
  sendKill(): void {
    this.#child?.kill('SIGKILL')
  }

  async kill(): Promise<void> {
    this.sendKill()
    await this.waitForExit()
  }
}
