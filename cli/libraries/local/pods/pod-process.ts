// Runs one pod as local processes: Tributary's container, and a sidecar that ends after it.
import { spawn } from 'node:child_process'
import { closeSync, mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Pod } from '#operator/kube/resources.ts'
import type { Clock } from '#util/clock.ts'
import type { Command } from './command.ts'
import {
  ContainerProcess,
  type ContainerProcessOptions,
  type StartedProcess,
  type ContainerRun,
} from '#util/process/container-process.ts'
import { buildPodStatus } from './status.ts'

export interface PodProcessOptions {
  readonly pod: Pod
  readonly command: Command
  readonly sidecar?: Pick<ContainerProcessOptions, 'name' | 'start'> | undefined
  /** Executable and arguments of the edge program. */
  readonly program: readonly string[]
  readonly environment: Readonly<Record<string, string>>
  readonly podDir: string
  readonly clock: Clock
  readonly updateStatus: (status: NonNullable<Pod['status']>) => Promise<void>
}

/** 128 + SIGKILL. */
const KILLED_EXIT_CODE = 137
const DEFAULT_GRACE_SECONDS = 30
const LOG = 'log'

export class PodProcess {
  readonly #main: ContainerProcess
  readonly #sidecar: ContainerProcess | undefined
  #mainRun: ContainerRun | undefined
  #sidecarRun: ContainerRun | undefined

  constructor(options: PodProcessOptions) {
    const { pod, sidecar, clock, updateStatus } = options
    const graceMs = (pod.spec?.terminationGracePeriodSeconds ?? DEFAULT_GRACE_SECONDS) * 1000
    this.#sidecar =
      sidecar &&
      new ContainerProcess({
        ...sidecar,
        restartPolicy: 'Always',
        graceMs,
        clock,
        onChange: async (run) => {
          this.#sidecarRun = run
          if (this.#mainRun) await updateStatus(buildPodStatus(this.#mainRun, false, run))
        },
      })
    this.#main = new ContainerProcess({
      graceMs,
      clock,
      name: pod.spec?.containers[0]?.name ?? '',
      start: () => startEdgeProgram(options),
      restartPolicy: pod.spec?.restartPolicy ?? 'Always',
      onChange: async (run, isFinal) => {
        if (isFinal) await this.#stopSidecar()
        this.#mainRun = run
        await updateStatus(buildPodStatus(run, isFinal, this.#sidecarRun))
      },
    })
  }

  /** Resolves when the processes have exited. */
  async stop(): Promise<void> {
    await this.#main.stop()
    await this.#stopSidecar()
  }

  /** Ends the processes as a power cut would. */
  async kill(): Promise<void> {
    await Promise.all([this.#main.stop('SIGKILL'), this.#sidecar?.stop('SIGKILL')])
  }

  async #stopSidecar(): Promise<void> {
    await this.#sidecar?.stop()
    // An exit on request is no failure, whatever its code.
    this.#sidecarRun = undefined
  }
}

function startEdgeProgram({ command, program, podDir, environment }: PodProcessOptions): StartedProcess {
  for (const folder of [podDir, ...command.folders]) mkdirSync(folder, { recursive: true })
  const terminationLog = join(podDir, 'termination-log')
  writeFileSync(terminationLog, '')
  const log = openSync(join(podDir, LOG), 'a')
  const [executable = '', ...first] = program
  const child = spawn(
    executable,
    [...first, ...command.arguments, `--termination-log=${terminationLog}`],
    // The child uses the IPC channel to detect that this process has exited.
    { env: { ...environment, ...command.environment }, stdio: ['ignore', log, log, 'ipc'] },
  )
  closeSync(log)
  const exited = new Promise<number>((resolve) => {
    child.once('error', () => {
      resolve(KILLED_EXIT_CODE)
    })
    child.once('exit', (code) => {
      resolve(code ?? KILLED_EXIT_CODE)
    })
  }).then((exitCode) => ({ exitCode, message: readFileSync(terminationLog, 'utf8') }))
  return { exited, kill: (signal) => void child.kill(signal) }
}
