// Runs a program in its own process group and reads the group's live processes and listening sockets from /proc.
import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync, readFileSync, readlinkSync } from 'node:fs'
import { setImmediate, setTimeout } from 'node:timers/promises'

export class ProcessGroup {
  readonly #leader: ChildProcess
  readonly #ended: Promise<number | string>
  output = ''
  errors = ''

  constructor(args: readonly string[], folder: string, environment: Record<string, string> = {}) {
    // `detached` makes the program the leader of a new process group, which its children inherit.
    this.#leader = spawn(process.execPath, args, {
      cwd: folder,
      detached: true,
      stdio: ['ignore', 'pipe', 'pipe'],
      env: { ...process.env, ...environment, ORT_DISABLE_TELEMETRY: '1' },
    })
    this.#leader.stdout?.setEncoding('utf8').on('data', (text: string) => (this.output += text))
    this.#leader.stderr?.setEncoding('utf8').on('data', (text: string) => (this.errors += text))
    this.#ended = waitForEnd(this.#leader)
  }

  /** Exit status or terminating signal of the group leader. Resolves after the leader's output is complete. */
  get ended(): Promise<number | string> {
    return this.#ended
  }

  /** Returns a set that collects, in hexadecimal, every address that a process of the group listens on from now on. */
  watchAddresses(): ReadonlySet<string> {
    const addresses = new Set<string>()
    const timer = setInterval(() => {
      for (const address of this.#listListeningAddresses()) addresses.add(address)
    }, 100)
    this.#ended.finally(() => clearInterval(timer)).catch(() => undefined)
    return addresses
  }

  kill(signal: 'SIGINT' | 'SIGKILL'): void {
    this.#leader.kill(signal)
  }

  /** Returns the command lines of the running processes. */
  alive(): string[] {
    return this.#listPids().map((pid) => readProcFile(`/proc/${pid}/cmdline`).replaceAll('\0', ' '))
  }

  killAll(): void {
    for (const pid of this.#listPids()) process.kill(Number(pid), 'SIGKILL')
  }

  #listPids(): string[] {
    return readdirSync('/proc').filter((pid) => {
      // The fields after the command name (which may contain any character) are state, parent PID and group ID.
      const [state, , group] = readProcFile(`/proc/${pid}/stat`)
        .replace(/^.*\) /s, '')
        .split(' ')
      return /^\d+$/.test(pid) && group === String(this.#leader.pid) && state !== 'Z'
    })
  }

  #listListeningAddresses(): string[] {
    const sockets = new Set(this.#listPids().flatMap(listSocketInodes))
    return ['tcp', 'tcp6'].flatMap((table) =>
      readProcFile(`/proc/net/${table}`)
        .split('\n')
        .map((line) => line.trim().split(/\s+/))
        .filter(([, , , state, , , , , , inode = '']) => state === LISTENING && sockets.has(inode))
        .map(([, address = '']) => address.split(':')[0] ?? ''),
    )
  }
}

const LISTENING = '0A'
const DRAIN_TIMEOUT_MS = 1000

/** Output can arrive after 'exit', so wait for 'close'. Time out, because a grandchild may keep a pipe open. */
async function waitForEnd(child: ChildProcess): Promise<number | string> {
  const closed = new Promise((resolve) => child.once('close', resolve))
  const [code, signal] = (await once(child, 'exit')) as [number | null, string]
  // Timers run before I/O in the event loop, so poll the pipes once more after the timeout.
  await Promise.race([
    closed,
    setTimeout(DRAIN_TIMEOUT_MS, undefined, { ref: false }).then(() => setImmediate()),
  ])
  return code ?? signal
}

function listSocketInodes(pid: string): string[] {
  try {
    return readdirSync(`/proc/${pid}/fd`).flatMap((name) => {
      const inode = /^socket:\[(\d+)\]$/.exec(readlinkSync(`/proc/${pid}/fd/${name}`))?.[1]
      return inode === undefined ? [] : [inode]
    })
  } catch {
    return []
  }
}

/** Returns '' if the process has already exited. */
function readProcFile(path: string): string {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return ''
  }
}

/** False for a zombie, which has ended although nobody has collected its status. */
export function isRunning(pid: number): boolean {
  return /\) [^Z] [^)]*$/.test(readProcFile(`/proc/${pid}/stat`))
}
