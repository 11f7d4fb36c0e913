// A child process that the kernel kills when this process exits for any reason (parent-death signal).
import { spawn, type ChildProcess } from 'node:child_process'
import { closeSync, openSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { waitFor } from './wait.ts'

export class BoundProcess {
  readonly #command: readonly string[]
  readonly #logFile: string
  #child: ChildProcess | undefined

  constructor(command: readonly string[], logFile: string) {
    this.#command = command
    this.#logFile = logFile
  }

  get running(): boolean {
    return this.#child?.exitCode === null && this.#child.signalCode === null
  }

  get pid(): number | undefined {
    return this.#child?.pid
  }

  start(): void {
    if (this.running) throw new Error(`${this.#command[0] ?? ''} is already running`)
    const log = openSync(this.#logFile, 'a')
    try {
      this.#child = spawn('setpriv', ['--pdeathsig', 'KILL', ...this.#command], {
        stdio: ['ignore', log, log],
      })
    } finally {
      closeSync(log)
    }
    this.#child.on('error', () => undefined)
    // A server that test files share is no leftover of the file that started it.
    this.#child.unref()
  }

  async kill(): Promise<void> {
    const child = this.#child
    if (child === undefined || !this.running) return
    const exited = new Promise<void>((resolve) => {
      child.once('exit', () => {
        resolve()
      })
    })
    child.ref()
    child.kill('SIGKILL')
    await exited
  }

  async waitUntil(condition: () => Promise<boolean>): Promise<void> {
    await waitFor(
      { what: `kube-apiserver to become ready (log ${this.#logFile})`, timeoutMs: 90_000 },
      async () => {
        if (this.running) return (await condition()) ? true : undefined
        return 'ended' as const
      },
    ).then(async (outcome) => {
      if (outcome === 'ended') throw new Error(`kube-apiserver exited: ${await this.#readLogTail()}`)
    })
  }

  async #readLogTail(): Promise<string> {
    return (await readFile(this.#logFile, 'utf8').catch(() => '')).slice(-2000)
  }
}
