// A program of some release as a process: started as its pod starts it, on addresses of this machine alone.
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'

import { COMPILED_ONCE, startable } from '#federation/process/testing/startable.ts'

import { PRESENT } from '../release.ts'

export interface ProgramStart {
  /** Folder of the release's sources. */
  readonly sources: string
  /** Below it. */
  readonly entry: 'operator/main.ts' | 'edge-agent/main.ts'
  readonly args: readonly string[]
  readonly environment: Readonly<Record<string, string>>
  /** Modules that it loads first. */
  readonly preloads?: readonly URL[]
}

const LAST_CHARACTERS = 4000

export class Program {
  readonly #child: ChildProcess
  /** Fulfilled once it has ended. */
  readonly ended: Promise<unknown>
  #log = ''

  constructor({ sources, entry, args, environment, preloads = [] }: ProgramStart) {
    const imports = [new URL('on-loopback.ts', import.meta.url), ...preloads].map(
      ({ href }) => `--import=${href}`,
    )
    this.#child = spawn(process.execPath, [...imports, programFile(sources, entry), ...args], {
      env: { ...environment, ...COMPILED_ONCE, ORT_DISABLE_TELEMETRY: '1' },
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    this.ended = once(this.#child, 'exit')
    for (const stream of [this.#child.stdout, this.#child.stderr]) {
      stream?.on('data', (text) => (this.#log += String(text)))
    }
  }

  get isRunning(): boolean {
    return this.#child.exitCode === null && this.#child.signalCode === null
  }

  /** What it has logged so far. */
  get log(): string {
    return this.#log
  }

  /** The end of its log, for messages. */
  get lastWords(): string {
    return this.#log.slice(-LAST_CHARACTERS)
  }

  /** Without warning, as a power cut does, unless another signal is given. */
  async kill(signal: NodeJS.Signals = 'SIGKILL'): Promise<void> {
    if (!this.isRunning) return
    this.#child.kill(signal)
    await this.ended
  }
}

/** As the release's images have it, which starts sooner than its sources. */
function programFile(sources: string, entry: ProgramStart['entry']): string {
  if (sources === PRESENT) return fileURLToPath(startable(pathToFileURL(join(sources, entry))))
  return join(sources, 'dist', entry.replace(/\.ts$/, '.mjs'))
}
