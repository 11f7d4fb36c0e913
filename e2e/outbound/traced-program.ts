// Runs a program under strace to record its connections, created files and ONNX Runtime use. The program gets an empty
// home directory and no CI variables, because libraries often disable telemetry in CI.
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { openSync, closeSync } from 'node:fs'
import { mkdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { checkoutFolder } from '#build/common/paths.ts'
import { waitFor } from '#e2e/cluster/wait.ts'

export interface Traces {
  /** The distinct destinations (`address:port`) of the program's connections and datagrams. */
  readonly peers: readonly string[]
  readonly loadedOnnxRuntime: boolean
  /** Files that the program created or tried to create. */
  readonly made: readonly string[]
}

const CALLS = 'connect,sendto,sendmsg,sendmmsg,open,openat,creat'

export class TracedProgram {
  readonly #child: ChildProcess
  signaled = false
  /** Resolves to the exit code, or null if a signal killed the program. */
  readonly exited: Promise<number | null>
  readonly #file: string
  readonly #log: string

  private constructor(child: ChildProcess, file: string, log: string) {
    this.#child = child
    this.exited = once(child, 'exit').then(([code]) => code as number | null)
    this.#file = file
    this.#log = log
  }

  /** @param folder directory for the program's home, log and trace */
  static async start(
    folder: string,
    args: readonly string[],
    environment: Readonly<Record<string, string>> = {},
  ): Promise<TracedProgram> {
    const home = join(folder, 'home')
    await mkdir(home, { recursive: true })
    const file = join(folder, 'trace')
    const log = join(folder, 'log')
    // -D runs strace detached, so signals sent to the child reach the program itself.
    const strace = ['-D', '--follow-forks', '--seccomp-bpf', `--output=${file}`, `--trace=${CALLS}`]
    const output = openSync(log, 'a')
    const child = spawn('strace', [...strace, '--string-limit=4096', process.execPath, ...args], {
      cwd: checkoutFolder,
      env: { PATH: process.env['PATH'] ?? '', HOME: home, ...environment },
      stdio: ['ignore', output, output],
    })
    closeSync(output)
    return new TracedProgram(child, file, log)
  }

  kill(): void {
    this.signaled = this.#child.kill('SIGKILL')
  }

  async log(): Promise<string> {
    return await readFile(this.#log, 'utf8')
  }

  async traces(): Promise<Traces> {
    return parseTraces(await readFile(this.#file, 'utf8').catch(() => ''))
  }

  /** Sends `signal` if given, waits for the program to exit, and returns the complete traces. */
  async end(signal?: NodeJS.Signals): Promise<Traces> {
    if (signal) this.signaled = this.#child.kill(signal)
    await this.exited
    await this.#waitForTraceEnd()
    return await this.traces()
  }

  /** strace writes its last line shortly after the program exits. */
  async #waitForTraceEnd(): Promise<void> {
    const last = new RegExp(`^${this.#child.pid} +\\+\\+\\+ `, 'm')
    const isComplete = async (): Promise<true | undefined> =>
      last.test(await readFile(this.#file, 'utf8')) || undefined
    await waitFor({ what: 'strace to finish writing', timeoutMs: 60_000, intervalMs: 20 }, isComplete)
  }
}

const IP = /sin6?_port=htons\((\d+)\).*?(?:inet_addr\(|inet_pton\(AF_INET6, )"([^"]+)"/

export function parseTraces(text: string): Traces {
  const lines = text.split('\n')
  const peers = lines.flatMap((line) => {
    const [, port, address] = IP.exec(line) ?? []
    return port && address ? [`${address}:${port}`] : []
  })
  const made = lines.flatMap((line) => {
    const [, path] = /(?:O_CREAT|creat\()/.test(line) ? (/"([^"]+)"/.exec(line) ?? []) : []
    return path ? [path] : []
  })
  return {
    peers: [...new Set(peers)],
    loadedOnnxRuntime: lines.some((line) => line.includes('libonnxruntime') && !line.includes(' = -1 ')),
    made: [...new Set(made)],
  }
}
