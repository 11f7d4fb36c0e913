// Does one piece of work in a process of its own, with a limit on memory and on time. The limit acts before the container's own: there the
// kernel would end every process, not only the greedy one. What the work held is free again once its promise is settled.
import { fork, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import { CHILD_ARGUMENT } from './role.ts'
import type { Reply } from './serve-parent.ts'

export interface ChildOptions {
  /** Module that calls serveParent() when that is its role: a bundle's one file, say. */
  readonly entry: URL
  readonly role: string
  /** Of memory that is not merely read from files. */
  readonly memoryBytes: number
  readonly timeoutMs: number
  /** Ends the work. */
  readonly signal?: AbortSignal
}

/** The process did not end the work: it wanted more than it may have, or it died. */
export class ChildEnded extends Error {
  override name = 'ChildEnded'
  readonly why: 'memory' | 'time' | 'crash'
  /** By the kernel, as the container or the machine was short of memory: others may have taken it. */
  readonly wasKilled: boolean
  /** By a signal that asks a process to stop, as when the machine shuts down. */
  readonly wasStopped: boolean

  constructor(why: ChildEnded['why'], message: string, wasKilled = false, wasStopped = false) {
    super(message)
    this.why = why
    this.wasKilled = wasKilled
    this.wasStopped = wasStopped
  }
}

/** Enough for the first lines of a fatal error, which say what it is. */
const SAID_CHARACTERS = 16_384
const MIB = 1024 * 1024
const OUT_OF_MEMORY =
  /out of memory|bad_alloc|bad allocation|failed to allocate memory|allocation failed|cannot allocate memory/i

/**
 * Rejects with ChildEnded, with the signal's reason, or with an error that has the name, message and code of the one that the work threw.
 * @param work is copied to the process, as its result is back: what is large goes through files
 */
export async function inChild(work: unknown, options: ChildOptions): Promise<unknown> {
  const { entry, role, memoryBytes, timeoutMs, signal } = options
  signal?.throwIfAborted()
  const numbers = [Math.floor(memoryBytes), process.pid].map(String)
  const child = fork(fileURLToPath(entry), [CHILD_ARGUMENT, role, ...numbers], {
    serialization: 'advanced',
    stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    // What native code takes is no reason for V8 to collect garbage: the work may ask for it by gc().
    execArgv: [`--max-old-space-size=${Math.ceil(memoryBytes / MIB)}`, '--expose-gc'],
  })
  const gone = new Promise((resolve) => child.once('close', resolve))
  const deadline = AbortSignal.timeout(timeoutMs)
  try {
    const reply = await replyOf(child, work, AbortSignal.any(signal ? [signal, deadline] : [deadline]))
    if (reply.ok) return reply.result
    throw asThrown(reply, memoryBytes)
  } catch (error) {
    signal?.throwIfAborted()
    if (deadline.aborted) throw new ChildEnded('time', `it took longer than ${timeoutMs / 1000} s`)
    if (error instanceof Died) throw error.ended(memoryBytes)
    throw error
  } finally {
    child.kill('SIGKILL')
    await gone
  }
}

async function replyOf(child: ChildProcess, work: unknown, signal: AbortSignal): Promise<Reply> {
  let said = ''
  child.stderr?.setEncoding('utf8').on('data', (text: string) => {
    said += text.slice(0, SAID_CHARACTERS - said.length)
  })
  // A process that could not start has nothing to send with; it says why by an error, which is heard below.
  if (child.connected) child.send({ work }, () => undefined)
  const settled = new AbortController()
  const until = { signal: AbortSignal.any([signal, settled.signal]) }
  try {
    return await Promise.race([
      once(child, 'message', until).then(([reply]) => reply as Reply),
      // After everything that it said. A process that has answered waits to be ended.
      once(child, 'close', until).then(([code, name]) => {
        throw new Died(String(name ?? `status ${code}`), said)
      }),
    ])
  } finally {
    settled.abort()
  }
}

function asThrown({ name, message, code }: Reply & { ok: false }, memoryBytes: number): Error {
  if (OUT_OF_MEMORY.test(message)) return tooLarge(memoryBytes, message)
  return Object.assign(new Error(message), { name, ...(code !== undefined && { code }) })
}

class Died extends Error {
  readonly #how: string
  readonly #said: string

  constructor(how: string, said: string) {
    super(how)
    this.#how = how
    this.#said = said
  }

  ended(memoryBytes: number): ChildEnded {
    if (OUT_OF_MEMORY.test(this.#said)) return tooLarge(memoryBytes, this.#said)
    // The kernel kills a process for want of memory without a word of its own.
    if (this.#how === 'SIGKILL') {
      const message = `it was killed, as happens when memory runs out, though it may have ${inMebibytes(memoryBytes)}`
      return new ChildEnded('memory', message, true)
    }
    const message = `its process ended with ${this.#how}: ${this.#said.trim().slice(0, 500)}`
    return new ChildEnded('crash', message, false, ['SIGTERM', 'SIGINT', 'SIGHUP'].includes(this.#how))
  }
}

/** ONNX Runtime says how much it asked for when that could not be had; the work may have named the node of the model. */
function tooLarge(memoryBytes: number, said: string): ChildEnded {
  const wanted = /requested buffer of size (\d+)/.exec(said)?.[1]
  const node = /node "[^"]*" \(\w+\)/.exec(said)?.[0]
  const size = inMebibytes(Number(wanted))
  const atOnce = wanted === undefined ? '' : `: ${node === undefined ? '' : `${node} takes `}${size} at once`
  return new ChildEnded(
    'memory',
    `it needs more memory than the ${inMebibytes(memoryBytes)} that it may have${atOnce}`,
  )
}

function inMebibytes(bytes: number): string {
  return `${Math.ceil(bytes / MIB)} MiB`
}
