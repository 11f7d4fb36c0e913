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
    const looks = new Map<string, number>()
    // A process is in the group from its start, or never.
    let strangers = new Set<string>()
    const timer = setInterval(() => {
      const pids = listAllPids()
      const members = pids.filter((pid) => !strangers.has(pid) && this.#isLiveMember(pid))
      strangers = new Set(pids).difference(new Set(members))
      const sockets = members.flatMap(listSocketInodes)
      for (const inode of new Set(sockets)) looks.set(inode, (looks.get(inode) ?? 0) + 1)
      const recent = new Set(sockets.filter((inode) => (looks.get(inode) ?? 0) <= MAX_LOOKS))
      if (recent.size > 0) for (const address of listListeningAddresses(recent)) addresses.add(address)
    }, 100)
    this.#ended.finally(() => clearInterval(timer)).catch(() => undefined)
    return addresses
  }

  kill(signal: 'SIGHUP' | 'SIGINT' | 'SIGKILL' | 'SIGTERM'): void {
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
    return listAllPids().filter((pid) => this.#isLiveMember(pid))
  }

  #isLiveMember(pid: string): boolean {
    // The fields after the command name (which may contain any character) are state, parent PID and group ID.
    const [state, , group] = readProcFile(`/proc/${pid}/stat`)
      .replace(/^.*\) /s, '')
      .split(' ')
    return group === String(this.#leader.pid) && state !== 'Z'
  }
}

const listAllPids = (): string[] => readdirSync('/proc').filter((name) => /^\d+$/.test(name))

function listListeningAddresses(sockets: ReadonlySet<string>): string[] {
  return ['tcp', 'tcp6'].flatMap((table) =>
    readProcFile(`/proc/net/${table}`)
      .split('\n')
      .map((line) => line.trim().split(/\s+/))
      .filter(([, , , state, , , , , , inode = '']) => state === LISTENING && sockets.has(inode))
      .map(([, address = '']) => address.split(':')[0] ?? ''),
  )
}

/** A server listens right after it has created its socket. Reading the kernel's tables takes milliseconds. */
const MAX_LOOKS = 5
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
