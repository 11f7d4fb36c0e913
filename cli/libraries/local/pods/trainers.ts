// Starts the container trainers of local pods as the user's own processes, and records how they end.
import { lstatSync, mkdirSync, mkdtempSync, readlinkSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import type { Pod } from '#operator/kube/resources.ts'
import type { PodLocation } from './command.ts'
import type { StartedProcess } from '#util/process/container-process.ts'
import { startProcessGroup } from './process-group.ts'
import { buildProtocolEnvironment, findSidecar, getSidecarCommand } from './trainer-command.ts'

export interface LocalTrainersOptions {
  /** The trainers' working directory. */
  readonly folder: string
  readonly environment: Readonly<Record<string, string | undefined>>
  /** An existing directory. */
  readonly logDir: string
  readonly tempDir: string
}

/** The trainer of one campaign on one node, across restarts and replaced pods. */
export interface TrainerRecord {
  readonly campaignUid: string
  readonly node: string
  readonly log: string
  /** Only the exits that were not requested. */
  readonly exits: TrainerExit[]
  /** How many pods followed the first. */
  replacements?: number
}

interface TrainerExit {
  readonly code: number
  /** The positions in the log between which the process wrote. */
  readonly output: { readonly start: number; readonly end: number }
}

export interface LocalSidecar {
  readonly name: string
  readonly sharedDir: string
  readonly start: () => StartedProcess
}

/** A Unix socket's path has at most 107 bytes. This leaves room for /tributary-XXXXXX/<number>/socket. */
const MAX_TEMP_DIR_BYTES = 70

export class LocalTrainers {
  readonly #options: LocalTrainersOptions
  /** Only the user can enter it, and thus reach the sockets. */
  readonly #sharedRoot: string
  readonly #records = new Map<string, TrainerRecord>()
  #pods = 0

  constructor(options: LocalTrainersOptions) {
    this.#options = options
    const tempDir = resolve(options.tempDir)
    const parent = Buffer.byteLength(tempDir) > MAX_TEMP_DIR_BYTES ? '/tmp' : tempDir
    this.#sharedRoot = mkdtempSync(join(parent, 'tributary-'))
  }

  get records(): readonly TrainerRecord[] {
    return [...this.#records.values()]
  }

  /** Returns undefined if the pod has no trainer. */
  prepare(pod: Pod, location: PodLocation): LocalSidecar | undefined {
    const container = findSidecar(pod)
    if (!container) return undefined
    const sharedDir = join(this.#sharedRoot, String(++this.#pods))
    mkdirSync(sharedDir)
    const { log, exits } = this.#getRecord(pod, location.node)
    const cwd = resolve(this.#options.folder)
    const protocol = buildProtocolEnvironment(pod, container, { ...location, trainerDir: sharedDir })
    const environment = {
      ...this.#options.environment,
      ...protocol,
      TRIBUTARY_DATA: followLink(protocol['TRIBUTARY_DATA']),
      PWD: cwd,
    }
    const start = (): StartedProcess => {
      const first = getSize(log)
      const started = startProcessGroup({ command: getSidecarCommand(container), cwd, environment, log })
      let isRequested = false
      return {
        exited: started.exited.then((exit) => {
          if (!isRequested) exits.push({ code: exit.exitCode, output: { start: first, end: getSize(log) } })
          return exit
        }),
        kill: (signal) => {
          isRequested = true
          started.kill(signal)
        },
      }
    }
    return { name: container.name, sharedDir, start }
  }

  /** Removes the shared directories. The logs stay. */
  close(): void {
    rmSync(this.#sharedRoot, { recursive: true, force: true })
  }

  #getRecord({ metadata }: Pod, node: string): TrainerRecord {
    const { name = '', uid = '' } = metadata.ownerReferences?.[0] ?? {}
    const key = `${uid}/${node}`
    const known = this.#records.get(key)
    if (known) {
      known.replacements = (known.replacements ?? 0) + 1
      return known
    }
    const prefix = metadata.namespace === 'default' ? '' : `${metadata.namespace ?? ''}_`
    const log = join(this.#options.logDir, `${prefix}${name}_${node}.log`)
    writeFileSync(log, '', { mode: 0o600 })
    const record = { campaignUid: uid, node, log, exits: [] }
    this.#records.set(key, record)
    return record
  }
}

const getSize = (path: string): number => statSync(path, { throwIfNoEntry: false })?.size ?? 0

/** A simulated disk links to data/<device>/. The trainer gets that path, so that its errors name the user's files. */
function followLink(path: string | undefined): string | undefined {
  const isLink = path !== undefined && lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink()
  return isLink ? readlinkSync(path) : path
}
