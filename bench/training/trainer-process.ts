// Drives a Tributary or PyTorch training process over JSON lines. Restarts it if it exits or times out.
import { type ChildProcess, spawn } from 'node:child_process'
import { createInterface } from 'node:readline'

import { z } from 'zod'

/** CPU and wall-clock seconds per step, and the peak memory so far in bytes. */
export interface Measurement {
  cpu: number
  wall: number
  memory: number
}

const Reply = z.object({
  cpu: z.number().optional(),
  wall: z.number().optional(),
  memory: z.number().optional(),
  torch: z.string().optional(),
  error: z.string().optional(),
})

interface Running {
  child: ChildProcess
  lines: AsyncIterator<string>
  /** The PyTorch version from the process's first output line. */
  torch: string
}

const START_SECONDS = 120

export class TrainerProcess {
  private readonly program: string
  private readonly commandLine: readonly string[]
  private running: Running | undefined

  constructor(program: string, commandLine: readonly string[]) {
    this.program = program
    this.commandLine = commandLine
  }

  async getTorchVersion(): Promise<string> {
    return (await this.ensureStarted()).torch
  }

  async request(request: object, limitSeconds: number): Promise<z.infer<typeof Reply>> {
    const running = await this.ensureStarted()
    running.child.stdin?.write(`${JSON.stringify(request)}\n`)
    const reply = await this.readReply(running, limitSeconds)
    if (reply.error !== undefined) throw new Error(reply.error)
    return reply
  }

  async measure(request: object, limitSeconds: number): Promise<Measurement> {
    const { cpu, wall, memory } = await this.request({ do: 'measure', ...request }, limitSeconds)
    if (cpu === undefined || wall === undefined || memory === undefined) throw new Error('no measurement')
    return { cpu, wall, memory }
  }

  close(): void {
    this.running?.child.kill('SIGKILL')
    this.running = undefined
  }

  private async ensureStarted(): Promise<Running> {
    if (this.running) return this.running
    const child = spawn(this.program, this.commandLine, { stdio: ['pipe', 'pipe', 'ignore'] })
    // An exit is detected when stdout closes, so these errors can be ignored.
    child.stdin.on('error', () => undefined)
    child.on('error', () => undefined)
    const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]()
    this.running = { child, lines, torch: '' }
    this.running.torch = (await this.readReply(this.running, START_SECONDS)).torch ?? ''
    return this.running
  }

  private async readReply({ child, lines }: Running, limitSeconds: number): Promise<z.infer<typeof Reply>> {
    const limit = AbortSignal.timeout(limitSeconds * 1000)
    const kill = (): boolean => child.kill('SIGKILL')
    limit.addEventListener('abort', kill)
    const line = await lines.next()
    limit.removeEventListener('abort', kill)
    if (!line.done) return Reply.parse(JSON.parse(line.value))
    this.running = undefined
    throw new Error(limit.aborted ? `no reply within ${limitSeconds} s` : 'the process exited')
  }
}
