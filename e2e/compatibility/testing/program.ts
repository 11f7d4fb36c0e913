// Runs a release's program as a child process. The program starts as in its pod, but listens only on loopback.
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'

import { COMPILE_CACHE_ENV, resolveEntry } from '#util/process/testing/bundles.ts'

import { PRESENT } from '../release.ts'

export interface ProgramStart {
  /** Root directory of the release's sources. */
  readonly sources: string
  /** Relative to `sources`. */
  readonly entry: 'operator/main.ts' | 'edge-agent/main.ts'
  readonly args: readonly string[]
  readonly environment: Readonly<Record<string, string>>
  /** Modules to load with `--import` before the entry file. */
  readonly preloads?: readonly URL[]
}

const LOG_TAIL_LENGTH = 4000

export class Program {
  readonly #child: ChildProcess
  readonly ended: Promise<unknown>
  #log = ''

  constructor({ sources, entry, args, environment, preloads = [] }: ProgramStart) {
    const imports = [new URL('on-loopback.ts', import.meta.url), ...preloads].map(
      ({ href }) => `--import=${href}`,
    )
    this.#child = spawn(process.execPath, [...imports, programFile(sources, entry), ...args], {
      env: { ...environment, ...COMPILE_CACHE_ENV, ORT_DISABLE_TELEMETRY: '1' },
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

  get log(): string {
    return this.#log
  }

  get logTail(): string {
    return this.#log.slice(-LOG_TAIL_LENGTH)
  }

  /** Sends SIGKILL by default, which simulates a power failure. */
  async kill(signal: NodeJS.Signals = 'SIGKILL'): Promise<void> {
    if (!this.isRunning) return
    this.#child.kill(signal)
    await this.ended
  }
}

/** Prefers the bundle, which starts faster than the sources. The release's images also run the bundle. */
function programFile(sources: string, entry: ProgramStart['entry']): string {
  if (sources === PRESENT) return fileURLToPath(resolveEntry(pathToFileURL(join(sources, entry))))
  return join(sources, 'dist', entry.replace(/\.ts$/, '.mjs'))
}
