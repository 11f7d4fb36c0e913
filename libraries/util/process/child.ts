// Runs one task in a child process with a memory limit and a timeout. The child hits its limit before the container
// does, so the OOM killer spares the other processes. The task's memory is freed before its promise settles.
import { fork, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import { formatMiB } from '../text/bytes.ts'
import { CHILD_ARGUMENT } from './role.ts'
import type { Reply } from './serve-parent.ts'

export interface ChildOptions {
  /** The module to start, such as the program's bundle. When started with `role`, it must call serveParent(). */
  readonly entry: URL
  readonly role: string
  /** Limit on private memory; file-backed pages do not count. */
  readonly memoryBytes: number
  readonly timeoutMs: number
  readonly signal?: AbortSignal
}

/** The child exceeded its memory limit, timed out or crashed before finishing the task. */
export class ChildProcessError extends Error {
  override name = 'ChildProcessError'
  readonly failure: 'memory' | 'time' | 'crash'
  /** Killed by SIGKILL, usually from the OOM killer. Other processes may have caused the memory shortage. */
  readonly wasKilled: boolean
  /** Stopped by SIGTERM, SIGINT or SIGHUP, for example at shutdown. */
  readonly wasStopped: boolean

  constructor(failure: ChildProcessError['failure'], message: string, wasKilled = false, wasStopped = false) {
    super(message)
    this.failure = failure
    this.wasKilled = wasKilled
    this.wasStopped = wasStopped
  }
}

/** Enough to capture the first lines of a fatal error, which name its cause. */
const MAX_STDERR_CHARS = 16_384
const MIB = 1024 * 1024
const OUT_OF_MEMORY =
  /out of memory|bad_alloc|bad allocation|failed to allocate memory|allocation failed|cannot allocate memory/i

/**
 * Rejects with ChildProcessError, the signal's reason, or a copy (name, message, code) of the task's error.
 * @param work copied over IPC, as is the result. Pass large data through files.
 */
export async function runInChild(work: unknown, options: ChildOptions): Promise<unknown> {
  const { entry, role, memoryBytes, timeoutMs, signal } = options
  signal?.throwIfAborted()
  const numbers = [Math.floor(memoryBytes), process.pid].map(String)
  const child = fork(fileURLToPath(entry), [CHILD_ARGUMENT, role, ...numbers], {
    serialization: 'advanced',
    stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    execArgv: [`--max-old-space-size=${Math.ceil(memoryBytes / MIB)}`],
  })
  const closed = new Promise((resolve) => child.once('close', resolve))
  const deadline = AbortSignal.timeout(timeoutMs)
  try {
    const reply = await waitForReply(child, work, AbortSignal.any(signal ? [signal, deadline] : [deadline]))
    if (reply.ok) return reply.result
    throw toError(reply, memoryBytes)
  } catch (error) {
    signal?.throwIfAborted()
    if (deadline.aborted) throw new ChildProcessError('time', `it took longer than ${timeoutMs / 1000} s`)
    if (error instanceof UnexpectedExit) throw error.toChildError(memoryBytes)
    throw error
  } finally {
    child.kill('SIGKILL')
    await closed
  }
}

async function waitForReply(child: ChildProcess, work: unknown, signal: AbortSignal): Promise<Reply> {
  let output = ''
  child.stderr?.setEncoding('utf8').on('data', (text: string) => {
    output += text.slice(0, MAX_STDERR_CHARS - output.length)
  })
  // A child that failed to spawn has no IPC channel. It emits an 'error' event, which `once` turns into a rejection.
  if (child.connected) child.send({ work }, () => undefined)
  const settled = new AbortController()
  const until = { signal: AbortSignal.any([signal, settled.signal]) }
  try {
    return await Promise.race([
      once(child, 'message', until).then(([reply]) => reply as Reply),
      // 'close' fires after stderr is drained. A child that has replied does not exit on its own.
      once(child, 'close', until).then(([code, name]) => {
        throw new UnexpectedExit(String(name ?? `status ${code}`), output)
      }),
    ])
  } finally {
    settled.abort()
  }
}

function toError({ name, message, code }: Reply & { ok: false }, memoryBytes: number): Error {
  // eslint-disable-next-line tributary/no-message-parsing -- these errors of V8 and ONNX Runtime have no code
  if (OUT_OF_MEMORY.test(message)) return outOfMemoryError(memoryBytes, message)
  return Object.assign(new Error(message), { name, ...(code !== undefined && { code }) })
}

class UnexpectedExit extends Error {
  readonly #exitCause: string
  readonly #output: string

  constructor(exitCause: string, output: string) {
    super(exitCause)
    this.#exitCause = exitCause
    this.#output = output
  }

  toChildError(memoryBytes: number): ChildProcessError {
    if (OUT_OF_MEMORY.test(this.#output)) return outOfMemoryError(memoryBytes, this.#output)
    // The OOM killer sends SIGKILL and leaves no message.
    if (this.#exitCause === 'SIGKILL') {
      const message = `it was killed, probably by the OOM killer; its memory limit is ${formatMiB(memoryBytes, 'ceil')}`
      return new ChildProcessError('memory', message, true)
    }
    const message = `its process exited with ${this.#exitCause}: ${this.#output.trim().slice(0, 500)}`
    return new ChildProcessError(
      'crash',
      message,
      false,
      ['SIGTERM', 'SIGINT', 'SIGHUP'].includes(this.#exitCause),
    )
  }
}

/** Includes the size of the failed allocation and the ONNX node, if the output reports them. */
function outOfMemoryError(memoryBytes: number, output: string): ChildProcessError {
  const requested = /requested buffer of size (\d+)/.exec(output)?.[1]
  const node = /node "[^"]*" \(\w+\)/.exec(output)?.[0]
  const size = formatMiB(Number(requested), 'ceil')
  const atOnce =
    requested === undefined ? '' : `: ${node === undefined ? '' : `${node} takes `}${size} at once`
  return new ChildProcessError(
    'memory',
    `it needs more memory than the ${formatMiB(memoryBytes, 'ceil')} limit${atOnce}`,
  )
}
