/* Flower's side of the empty-round benchmark. A SuperLink and two SuperNodes run an app that does not train. */
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

import { NO_TELEMETRY, getBenchmarkPython, readPins, readRequirements } from '#e2e/clients/python-venv.ts'
import { cpuSeconds, killTree, readMemoryUsage, type Memory, startProcess } from '../processes.ts'

const REQUIREMENTS = new URL('requirements.txt', import.meta.url)
export const FLOWER_VERSION = await readPins(REQUIREMENTS, ['flwr'])
const APP = new URL('flower/', import.meta.url).pathname
const CONTROL = '127.0.0.1:8000'
/** Flower's imports are slow, especially on a busy machine. */
const START_MS = 120_000

export interface RoundTimes {
  /** Wall-clock seconds of each round. */
  readonly wall: readonly number[]
  /** CPU seconds per round, summed over all processes. Excludes the command that submits the run. */
  readonly cpu: number
}

export class Flower {
  readonly #bin: string
  readonly #dir: string
  readonly #processes: (ChildProcess & { output: () => string })[] = []

  private constructor(bin: string, folder: string) {
    this.#bin = bin
    this.#dir = folder
  }

  /** Starts a SuperLink and two SuperNodes in the empty directory `folder` and waits until they are ready. */
  static async begin(folder: string): Promise<Flower> {
    const python = await getBenchmarkPython(await readRequirements(REQUIREMENTS))
    const flower = new Flower(dirname(python), folder)
    mkdirSync(join(folder, 'home'))
    const connection = `[superlink]\ndefault = "bench"\n[superlink.bench]\naddress = "${CONTROL}"\ninsecure = true\n`
    writeFileSync(join(folder, 'home', 'config.toml'), connection)
    cpSync(APP, join(folder, 'app'), { recursive: true })
    try {
      await flower.#start(
        'flower-superlink',
        ['--disable-runtime-dependency-installation'],
        'Uvicorn running',
      )
      for (const port of ['9094', '9095']) {
        await flower.#start('flower-supernode', ['--superlink', CONTROL, '--port', port], 'Uvicorn running')
      }
      return flower
    } catch (error) {
      await flower.end()
      throw error
    }
  }

  /** Memory of one SuperNode and its child processes, in MB. */
  nodeMemory(): Memory {
    return readMemoryUsage([this.#processes[1]?.pid ?? 0])
  }

  /** The returned wall-clock times exclude the first round; the CPU time includes it. */
  async run(rounds: number, values: number): Promise<RoundTimes> {
    const out = join(this.#dir, 'rounds.json')
    const pids = this.#processes.map(({ pid }) => pid ?? 0)
    const before = cpuSeconds(pids)
    const config = `rounds=${rounds} values=${values}`
    const args = ['run', join(this.#dir, 'app'), 'bench', '--stream', '--run-config', config]
    const submitted = startProcess(join(this.#bin, 'flwr'), args, { env: this.#environment() })
    const [code] = (await once(submitted, 'exit')) as [number | null]
    if (code !== 0) throw new Error(`flwr run exited with code ${code}:\n${submitted.output()}`)
    const wall = JSON.parse(readFileSync(out, 'utf8')) as number[]
    return { wall: wall.slice(1), cpu: (cpuSeconds(pids) - before) / rounds }
  }

  async end(): Promise<void> {
    for (const child of this.#processes.toReversed()) await killTree(child)
  }

  async #start(program: string, args: readonly string[], ready: string): Promise<void> {
    const child = startProcess(join(this.#bin, program), ['--insecure', ...args], {
      env: this.#environment(),
    })
    this.#processes.push(child)
    const deadline = performance.now() + START_MS
    while (!child.output().includes(ready)) {
      if (child.exitCode !== null || performance.now() > deadline) {
        throw new Error(`${program} did not start:\n${child.output()}`)
      }
      await new Promise((resolve) => setTimeout(resolve, 200))
    }
  }

  #environment(): Record<string, string> {
    return {
      PATH: `${this.#bin}:${process.env['PATH'] ?? ''}`,
      FLWR_HOME: join(this.#dir, 'home'),
      ...NO_TELEMETRY,
      PYTHONPATH: join(this.#dir, 'app'),
      EMPTY_ROUND_OUT: join(this.#dir, 'rounds.json'),
    }
  }
}
