// Drives a benchmarked process, which reads one job per stdin line and replies with one line of JSON.
import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'

import { z } from 'zod'

const Reply = z.looseObject({
  seconds: z.number().optional(),
  port: z.number().optional(),
  peakBytes: z.number().optional(),
})
export type Reply = z.infer<typeof Reply>

export class Driver {
  readonly #child: ChildProcess
  readonly #lines: AsyncIterator<string>
  /** The first line that the process printed, which signals readiness. */
  readonly ready: Reply

  private constructor(child: ChildProcess, lines: AsyncIterator<string>, ready: Reply) {
    this.#child = child
    this.#lines = lines
    this.ready = ready
  }

  static async start(program: string, args: readonly string[]): Promise<Driver> {
    const child = spawn(program, args, { stdio: ['pipe', 'pipe', 'inherit'] })
    const lines = createInterface(child.stdout)[Symbol.asyncIterator]()
    return new Driver(child, lines, await readReply(lines, program))
  }

  get pid(): number {
    return this.#child.pid ?? 0
  }

  async request(job: string): Promise<Reply> {
    this.#child.stdin?.write(`${job}\n`)
    return readReply(this.#lines, job)
  }

  async seconds(job: string): Promise<number> {
    return (await this.request(job)).seconds ?? Number.NaN
  }

  async stop(): Promise<void> {
    if (this.#child.exitCode !== null || this.#child.signalCode !== null) return
    const exited = once(this.#child, 'exit')
    this.#child.kill('SIGKILL')
    await exited
  }
}

async function readReply(lines: AsyncIterator<string>, job: string): Promise<Reply> {
  const line = await lines.next()
  if (line.done) throw new Error(`${job}: process exited without a reply`)
  return Reply.parse(JSON.parse(line.value))
}

/** Runs each job `rounds` times and returns each job's lowest result. */
export async function measureBest(
  rounds: number,
  jobs: Readonly<Record<string, () => Promise<number>>>,
): Promise<Record<string, number>> {
  const best: Record<string, number> = {}
  for (let round = 0; round < rounds; round++) {
    for (const [name, job] of Object.entries(jobs)) {
      best[name] = Math.min(best[name] ?? Infinity, await job())
    }
  }
  return best
}
