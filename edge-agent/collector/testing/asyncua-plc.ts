// Runs asyncua_plc.py, an independent OPC UA server, in a process that can be frozen.
import { type ChildProcessByStdio, spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import type { Readable, Writable } from 'node:stream'
import { fileURLToPath } from 'node:url'

import { ensureClientsPython } from '#e2e/clients/python.ts'
import { findStablePort } from '#federation/wire/testing/stable-port.ts'

const SCRIPT = fileURLToPath(new URL('asyncua_plc.py', import.meta.url))

export interface Variable {
  readonly value: unknown
  /** Built-in type of the value. */
  readonly type: string
  /** The node's declared DataType, if it differs from `type`. */
  readonly declared?: string
  readonly writable?: boolean
}

interface Settings {
  /** Accepts `shifted` and `slow`, which asyncua_plc.py describes. */
  readonly options?: readonly string[]
  readonly port?: number
}

export class AsyncuaPlc {
  readonly port: number
  readonly address: string
  readonly #process: ChildProcessByStdio<Writable, Readable, null>
  readonly #closed: Promise<unknown>
  readonly #replies: AsyncIterator<string>

  private constructor(python: string, port: number, more: readonly string[]) {
    this.port = port
    this.address = `opc.tcp://127.0.0.1:${port}/plc`
    this.#process = spawn(python, [SCRIPT, String(port), ...more], { stdio: ['pipe', 'pipe', 'inherit'] })
    this.#closed = once(this.#process, 'close')
    this.#replies = createInterface(this.#process.stdout)[Symbol.asyncIterator]()
  }

  /** @param dir where the server stores its certificate */
  static async start(dir: string, { options = [], port }: Settings = {}): Promise<AsyncuaPlc> {
    const plc = new AsyncuaPlc(await ensureClientsPython(), port ?? (await findStablePort()), [
      dir,
      ...options,
    ])
    await plc.#readReply()
    return plc
  }

  /** Returns the node's id. */
  async add(name: string, variable: Variable): Promise<string> {
    await this.#run({ command: 'add', name, ...variable })
    return `ns=2;s=${name}`
  }

  async set(name: string, values: readonly unknown[], status = 0): Promise<void> {
    await this.#run({ command: 'set', name, values, status })
  }

  /** Returns the value as Python's str() formats it. */
  async get(name: string): Promise<unknown> {
    return await this.#run({ command: 'get', name })
  }

  /** Suspends the process: its sockets stay open, but it stops responding. */
  freeze(): void {
    this.#process.kill('SIGSTOP')
  }

  thaw(): void {
    this.#process.kill('SIGCONT')
  }

  async stop(): Promise<void> {
    this.#process.kill('SIGKILL')
    await this.#closed
  }

  async #run(command: object): Promise<unknown> {
    this.#process.stdin.write(`${JSON.stringify(command)}\n`)
    return await this.#readReply()
  }

  async #readReply(): Promise<unknown> {
    const line = await this.#replies.next()
    if (line.done) throw new Error('asyncua_plc.py exited')
    return JSON.parse(line.value)
  }
}
