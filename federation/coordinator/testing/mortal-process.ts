// A child process that tests can kill and restart. It takes its settings as one JSON argument and signals readiness
// with a line on stdout.
import { spawn, type ChildProcess } from 'node:child_process'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'

import { COMPILED_ONCE, startable } from '#federation/process/testing/startable.ts'

/** Lines of output quoted in the error if the process exits before it is ready. */
const LAST_LINES = 20

export interface ProgramFile {
  readonly entry: URL
  /** Modules imported before the entry file. */
  readonly preloads: readonly URL[]
}

export class MortalProcess {
  readonly #file: ProgramFile
  #child: ChildProcess | undefined
  /** Resolves when the current child exits. Shared by all waiters. */
  #gone: Promise<unknown> = Promise.resolve()

  constructor(file: ProgramFile) {
    this.#file = file
  }

  /** @param parseReady parses the readiness line and returns undefined for any other line */
  protected async launch<Said>(settings: object, sayOf: (line: string) => Said | undefined): Promise<Said> {
    const { entry, preloads } = this.#file
    const imports = preloads.flatMap(({ href }) => ['--import', href])
    const program = fileURLToPath(startable(entry, preloads))
    const child = spawn(process.execPath, [...imports, program, JSON.stringify(settings)], {
      stdio: ['ignore', 'pipe', 'inherit'],
      env: { ...process.env, ...COMPILED_ONCE },
    })
    this.#child = child
    this.#gone = new Promise((resolve) => child.once('exit', resolve))
    const last: string[] = []
    return await new Promise((resolve, reject) => {
      createInterface(child.stdout).on('line', (line) => {
        last.splice(0, last.length - LAST_LINES + 1)
        last.push(line)
        const said = sayOf(line)
        if (said !== undefined) resolve(said)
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

  /** Resolves when the process has exited or been killed. */
  async gone(): Promise<void> {
    await this.#gone
  }

  /** Sends SIGKILL without waiting for the exit. */
  strike(): void {
    this.#child?.kill('SIGKILL')
  }

  async kill(): Promise<void> {
    this.strike()
    await this.gone()
  }
}
