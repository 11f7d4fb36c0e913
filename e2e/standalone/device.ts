// Runs `tributary serve` as a child process, and talks to it as a client on the device would.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { setTimeout as delay } from 'node:timers/promises'

const WAIT_MS = 180_000
const POLL_MS = 25

export interface DeviceOptions {
  /** The command line that starts `tributary`. */
  readonly program: readonly string[]
  /** The arguments of `serve`, without --port. */
  readonly args: readonly string[]
  readonly environment?: Readonly<Record<string, string>>
}

export interface Load {
  readonly requests: number
  readonly failures: readonly string[]
  /** Each change of the version that answered the first client. */
  readonly versions: readonly number[]
}

/** The model is `traffic`, and multiplies its input by a factor (see published-models.ts). */
export class Device {
  readonly pid: number | undefined
  readonly exited: Promise<number | string>
  readonly #kill: (signal: NodeJS.Signals) => void
  #log = ''
  #hasExited = false

  constructor({ program: [command = '', ...leading], args, environment = {} }: DeviceOptions) {
    const child = spawn(command, [...leading, 'serve', ...args, '--port', '0'], {
      env: environment,
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (data) => (this.#log += String(data)))
    this.pid = child.pid
    this.#kill = (signal) => child.kill(signal)
    this.exited = once(child, 'close').then(([code, signal]) => {
      this.#hasExited = true
      return (code ?? signal) as number | string
    })
  }

  get log(): string {
    return this.#log
  }

  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<number | string> {
    this.#kill(signal)
    return await this.exited
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop('SIGKILL')
  }

  async waitUntil(what: string, isDone: () => boolean | Promise<boolean>): Promise<void> {
    const deadline = performance.now() + WAIT_MS
    while (!(await isDone())) {
      if (this.#hasExited || performance.now() > deadline)
        throw new Error(`still waiting for ${what}; the log:\n${this.#log}`)
      await delay(POLL_MS)
    }
  }

  async getPort(): Promise<number> {
    const find = () => /"port":(\d+).*"listening"/.exec(this.#log)?.[1]
    await this.waitUntil('the port', () => find() !== undefined)
    return Number(find())
  }

  async request(path: string, init?: RequestInit): Promise<Response> {
    const url = `http://127.0.0.1:${await this.getPort()}${path}`
    return await fetch(url, { ...init, signal: AbortSignal.timeout(WAIT_MS) })
  }

  async infer(data: readonly number[]): Promise<{ version: number; values: number[] }> {
    const body = JSON.stringify({ inputs: [{ name: 'x', datatype: 'FP32', shape: [1, data.length], data }] })
    const response = await this.request('/v2/models/traffic/infer', { method: 'POST', body })
    if (!response.ok) throw new Error(`status ${response.status}: ${await response.text()}`)
    const answer = (await response.json()) as { model_version: string; outputs: { data: number[] }[] }
    return { version: Number(answer.model_version), values: answer.outputs[0]?.data ?? [] }
  }

  /** Returns the version that answers, and the factor that it applies. */
  async predict(): Promise<{ version: number; factor: number | undefined }> {
    const { version, values } = await this.infer([1, 1, 1])
    return { version, factor: values[0] }
  }

  /** Waits until /metrics has this line. */
  async waitForMetric(line: string): Promise<void> {
    const read = async () => (await (await this.request('/metrics')).text()).split('\n')
    await this.waitUntil(line, async () => (await read()).includes(line))
  }

  async waitForVersion(version: number, namespace = 'city'): Promise<void> {
    await this.waitForMetric(
      `tributary_agent_model_version{namespace="${namespace}",name="traffic"} ${version}`,
    )
  }

  async waitForFailure(step: 'check' | 'install', reason: string): Promise<void> {
    await this.waitForMetric(`tributary_serve_failing{step="${step}",reason="${reason}"} 1`)
  }

  /**
   * Sends requests from three clients until `work` ends. An answer whose factor is not its version counts as a failure.
   * `work` gets a function that waits until the clients have seen a version.
   */
  async underLoad(work: (waitForAnswer: (version: number) => Promise<void>) => Promise<void>): Promise<Load> {
    const load = { requests: 0, failures: [] as string[], versions: [] as number[] }
    const over = new AbortController()
    const runClient = async (isFirst: boolean): Promise<void> => {
      while (!over.signal.aborted) {
        load.requests += 1
        try {
          const { version, factor } = await this.predict()
          if (factor !== version) load.failures.push(`version ${version} answered ${factor}`)
          if (isFirst && load.versions.at(-1) !== version) load.versions.push(version)
        } catch (error) {
          load.failures.push(String(error))
        }
      }
    }
    const waitForAnswer = async (version: number) =>
      await this.waitUntil(`an answer of version ${version}`, () => load.versions.at(-1) === version)
    const clients = [true, false, false].map(runClient)
    await Promise.all([work(waitForAnswer).finally(() => over.abort()), ...clients])
    return load
  }
}
