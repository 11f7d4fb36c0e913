// Runs one child process for each job, and restarts it after a failure. A child ends when the site's process does.
import { type ChildProcess, fork } from 'node:child_process'
import { readFile, rm } from 'node:fs/promises'
import { randomUUID } from 'node:crypto'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { Clock } from '#util/clock.ts'
import { digestValue } from '#federation/sites/documents.ts'
import {
  ContainerProcess,
  type ContainerRun,
  type ProcessExit,
  type StartedProcess,
} from '#util/process/container-process.ts'
import { CHILD_ARGUMENT } from '#util/process/role.ts'
import type { AgentRules } from '../collection/rules.ts'
import type { SiteConnection } from '../link/endpoint.ts'
import type { SiteJob, SiteWork } from './jobs.ts'

const NO_RULES: AgentRules = { commanding: {}, assigned: [] }
const GRACE_MS = 5_000
/** 128 + SIGKILL. */
const KILLED = 137

interface Child {
  readonly digest: string
  readonly job: SiteJob
  readonly process: ContainerProcess
}

interface ProcessOptions {
  readonly connection: SiteConnection
  readonly entry: URL
  readonly clock: Clock
}

export class SiteProcesses {
  readonly #options: ProcessOptions
  readonly #children = new Map<string, Child>()
  readonly #runs = new Map<string, ContainerRun>()
  /** The last message of each child. */
  readonly #messages = new Map<string, unknown>()
  #rules: AgentRules | undefined
  /** The agent's and the collector's process, which `setRules` notifies. */
  readonly #followers = new Map<SiteJob['kind'], ChildProcess>()
  readonly #run = randomUUID()

  constructor(options: ProcessOptions) {
    this.#options = options
  }

  /** How the job's process has ended, unless it is running. */
  getExit(name: string): ProcessExit | undefined {
    const run = this.#runs.get(name)
    return run?.state === 'running' ? undefined : run?.ended
  }

  /** The last message from the job's process. Except for a training job, it is cleared when the process exits. */
  getMessage(name: string): unknown {
    return this.#messages.get(name)
  }

  /** Sends changed rules to the agent and the collector. Call it before the `sync` that first starts them. */
  setRules(rules: AgentRules | undefined): void {
    if (digestValue(rules) !== digestValue(this.#rules))
      for (const child of this.#followers.values()) child.send(rules ?? NO_RULES, () => undefined)
    this.#rules = rules
  }

  getJob(name: string): SiteJob | undefined {
    return this.#children.get(name)?.job
  }

  /** Resolves when the processes of all other jobs have exited. */
  async sync(jobs: ReadonlyMap<string, SiteJob>): Promise<void> {
    const outdated = [...this.#children].filter(
      ([name, { digest }]) => digest !== digestValue(jobs.get(name)),
    )
    await Promise.all(
      outdated.map(async ([name, { process }]) => {
        await process.stop()
        this.#children.delete(name)
        this.#runs.delete(name)
        this.#messages.delete(name)
      }),
    )
    for (const [name, job] of jobs) {
      if (this.#children.has(name)) continue
      const process = new ContainerProcess({
        name,
        start: () => this.#start(name, job),
        restartPolicy: job.kind === 'probe' ? 'Never' : 'OnFailure',
        graceMs: GRACE_MS,
        clock: this.#options.clock,
        onChange: (run) => Promise.resolve(void this.#runs.set(name, run)),
      })
      this.#children.set(name, { digest: digestValue(job), job, process })
    }
  }

  #start(name: string, job: SiteJob): StartedProcess {
    const { entry, connection } = this.#options
    const exitFile = join(connection.paths.exits, name)
    const child = fork(fileURLToPath(entry), [CHILD_ARGUMENT, 'siteWorker'], {
      stdio: ['ignore', 2, 2, 'ipc'],
    })
    const exited = new Promise<number>((resolve) => {
      child.on('error', () => resolve(KILLED)).once('exit', (code) => resolve(code ?? KILLED))
    }).then(async (exitCode) => {
      const message = await readFile(exitFile, 'utf8').catch(() => '')
      await rm(exitFile).catch(() => undefined)
      if (job.kind !== 'train') this.#messages.delete(name)
      return { exitCode, message }
    })
    child.on('message', (message) => this.#messages.set(name, message))
    const follows = job.kind === 'serve' || job.kind === 'collect'
    if (follows) this.#followers.set(job.kind, child)
    const rules = follows ? this.#rules : undefined
    child.send({ ...connection, job, exitFile, run: this.#run, rules } satisfies SiteWork, () => undefined)
    return { exited, kill: (signal) => void child.kill(signal) }
  }
}
