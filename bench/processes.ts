/* Starts and kills process trees, and reads their CPU time and memory from Linux /proc. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync, readFileSync } from 'node:fs'

import { parseProcessStat } from '#build/test-runner/processor-time.ts'
import { sumBy } from '#util/sum.ts'

interface Stat {
  readonly pid: number
  readonly parent: number
  /** CPU seconds of this process and its reaped children. */
  readonly seconds: number
}

/** User and system CPU seconds used by these processes and their descendants. */
export function cpuSeconds(roots: readonly number[]): number {
  return sumBy(listProcessTree(roots), ({ seconds }) => seconds)
}

export interface Memory {
  /** Sum of resident set sizes: a page shared by two processes counts twice. */
  readonly resident: number
  /** Sum of proportional set sizes: a page shared by n processes counts as 1/n. */
  readonly proportional: number
}

/** Memory of these processes and their descendants, in MB (1e6 bytes). */
export function readMemoryUsage(roots: readonly number[]): Memory {
  const rollups = listProcessTree(roots).map(({ pid }) => read(`/proc/${pid}/smaps_rollup`))
  const total = (kind: string): number => sumBy(rollups, (text) => megabytes(text, kind))
  return { resident: total('Rss'), proportional: total('Pss') }
}

/** Highest peak RSS, in MB, among the processes in `root`'s process tree that were started with `argument`. */
export function readPeakMegabytes(root: number, argument: string): number {
  const found = findProcesses(root, argument)
  return Math.max(0, ...found.map(({ pid }) => megabytes(read(`/proc/${pid}/status`), 'VmHWM')))
}

/** CPU seconds of the processes in `root`'s process tree that were started with `argument`. */
export function readCpuSeconds(root: number, argument: string): number {
  return sumBy(findProcesses(root, argument), ({ seconds }) => seconds)
}

/** The IDs of the processes that descend from `root` at this moment. */
export function listDescendants(root: number): number[] {
  return listProcessTree([root]).flatMap(({ pid }) => (pid === root ? [] : [pid]))
}

function findProcesses(root: number, argument: string): Stat[] {
  return listProcessTree([root]).filter(({ pid }) =>
    read(`/proc/${pid}/cmdline`).split('\0').includes(argument),
  )
}

export async function killTree(child: ChildProcess): Promise<void> {
  if (child.pid === undefined || child.exitCode !== null || child.signalCode !== null) return
  const exit = once(child, 'exit')
  const below = listProcessTree([child.pid]).map(({ pid }) => pid)
  for (const pid of below) kill(pid)
  await exit
}

/** Starts a program with a minimal environment. `output()` returns the tail of its stdout and stderr. */
export function startProcess(
  command: string,
  args: readonly string[],
  options: { env: Readonly<Record<string, string>>; cwd?: string },
): ChildProcess & { output: () => string } {
  const child = spawn(command, args, {
    env: { PATH: process.env['PATH'] ?? '', HOME: process.env['HOME'] ?? '', ...options.env },
    ...(options.cwd !== undefined && { cwd: options.cwd }),
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  let output = ''
  const append = (data: unknown) => (output = (output + String(data)).slice(-20_000))
  child.stdout.on('data', append)
  child.stderr.on('data', append)
  return Object.assign(child, { output: () => output })
}

function kill(pid: number): void {
  try {
    process.kill(pid, 'SIGKILL')
  } catch {
    // The process has already exited.
  }
}

function listProcessTree(roots: readonly number[]): Stat[] {
  const all = readdirSync('/proc').flatMap((name) => (/^\d+$/.test(name) ? readStat(Number(name)) : []))
  const pids = new Set(roots)
  for (let found = -1; found !== pids.size;) {
    found = pids.size
    for (const { pid, parent } of all) if (pids.has(parent)) pids.add(pid)
  }
  return all.filter(({ pid }) => pids.has(pid))
}

function readStat(pid: number): Stat[] {
  const text = read(`/proc/${pid}/stat`)
  if (text === '') return []
  const { parent, own, children } = parseProcessStat(text)
  return [{ pid, parent, seconds: own + children }]
}

function megabytes(smaps: string, kind: string): number {
  const kilobytes = new RegExp(`^${kind}:\\s+(\\d+) kB$`, 'm').exec(smaps)?.[1]
  return (Number(kilobytes ?? 0) * 1024) / 1e6
}

/** Returns an empty string if the process has exited. */
function read(path: string): string {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return ''
  }
}
