// Hands the node's personal parameters over to its agent with each accepted update, before the client state advances.
// The agent therefore has them even if the node is offline or has no pod when a version is published.
import { chmod, readFile, rename, rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'

import type { Logger } from 'pino'
import * as z from 'zod'

import {
  encodePersonalFile,
  formatPersonalFileName,
  listPersonalFiles,
} from '#edge-agent/state-dir/personal-file.ts'
import { blobFile } from '#federation/wire/blob-files.ts'
import type { TrainAssignment } from '#federation/wire/generated/tributary.ts'
import { TrainingFailure } from '#federation/wire/training-failures.ts'
import { ignoreMissing, isDiskUnusable, isMissing } from '#util/files/disk-errors.ts'
import { fsyncPath, writeDurably } from '#util/files/durable.ts'
import { formatVersion } from '#util/files/format-version.ts'
import { readRecord, writeRecord } from '#util/files/records.ts'
import { describeDataFreeError } from '#util/redact-errors.ts'
import { SerialQueue } from '#util/serial-queue.ts'
import { readManifest } from '#training/manifest.ts'

import { LOCAL_PARAMETERS, PERSONAL_MODEL } from '../onnx/state-keys.ts'
import { ClientState, type StateVector } from '../outbox/client-state.ts'
import { describeLayout } from './layout.ts'
import { findObsoleteFiles } from './retention.ts'

export interface HandoverSettings {
  /** The directory that the agent reads for this model and campaign. */
  readonly folder: string
  readonly modelUid: string
  /** Whether every round is published. */
  readonly everyRound: boolean
}

export interface HandoverOptions extends HandoverSettings {
  readonly campaign: string
  readonly stateFolder: string
  readonly blobFolder: string
  readonly log: Logger
}

/** Persisted, because a restarted pod may learn of an acceptance before it receives an assignment. */
const AssignmentRecord = z.object({
  formatVersion,
  descriptor: z.object({ digest: z.string(), size: z.number() }),
  bestRound: z.number().optional(),
})

/** The agent is another user without capabilities. The directory keeps all other users out. */
const FILE_MODE = 0o644

export class HandoverState extends ClientState {
  readonly #options: HandoverOptions
  readonly #recordFile: string
  readonly #commits = new SerialQueue()

  constructor(options: HandoverOptions) {
    super(options.stateFolder, options.campaign)
    this.#options = options
    this.#recordFile = join(dirname(options.stateFolder), 'handover.json')
  }

  /** Call before training. */
  async recordAssignment({ graphs, bestRound }: TrainAssignment): Promise<void> {
    if (graphs?.manifest) await writeRecord(this.#recordFile, { descriptor: graphs.manifest, bestRound })
  }

  /** If the handover fails, the state does not advance, and the pod retries both with its next assignment. */
  override async commit(update: string, round: number, vectors: readonly StateVector[]): Promise<void> {
    await this.#commits.run(async () => {
      const vector = vectors.find(({ name }) => name === LOCAL_PARAMETERS || name === PERSONAL_MODEL)
      if (vector && !(await this.isCommitted(update, round))) await this.#tryHandOver(round, vector)
      await super.commit(update, round, vectors)
    })
  }

  async #tryHandOver(round: number, vector: StateVector): Promise<void> {
    try {
      await this.#handOver(round, vector)
    } catch (error) {
      const detail = `failed to hand the personal parameters over to the agent: ${describeDataFreeError(error)}`
      // The agent removes a directory that has been unused for weeks. It then reports that the parameters are missing.
      if (isMissing(error)) this.#options.log.error({ round }, detail)
      else throw isDiskUnusable(error) ? new TrainingFailure('DiskUnusable', detail) : error
    }
  }

  async #handOver(round: number, { name, file }: StateVector): Promise<void> {
    const { folder, modelUid, campaign, blobFolder, everyRound, log } = this.#options
    const [newest] = await listPersonalFiles(folder)
    const record = await readRecord(this.#recordFile, AssignmentRecord)
    const state = await readFile(join(this.folder, file)).catch(ignoreMissing)
    // Like the client state, ignore an update that a later one has superseded.
    if (!record || !state || (newest && newest.round > round)) return
    const descriptor = await readFile(blobFile(blobFolder, record.descriptor), 'utf8')
    const layout = describeLayout(
      readManifest(JSON.parse(descriptor)),
      name === PERSONAL_MODEL ? 'All' : 'Local',
    )
    const values = new Float32Array(new Uint8Array(state).buffer)
    const bytes = encodePersonalFile({ modelUid, campaign, round, ...layout, values })
    await this.#write(getFileName(round, newest), bytes)
    log.info({ round, bytes: bytes.length }, 'handed personal parameters over to the agent')
    const retention = { everyRound, bestRound: record.bestRound, fileBytes: bytes.length }
    for (const obsolete of findObsoleteFiles(await listPersonalFiles(folder), retention))
      await rm(join(folder, obsolete.name), { force: true })
  }

  async #write(name: string, bytes: Uint8Array): Promise<void> {
    const { folder } = this.#options
    const temporary = join(folder, '.next')
    await writeDurably(temporary, bytes)
    await chmod(temporary, FILE_MODE)
    await rename(temporary, join(folder, name))
    await fsyncPath(folder)
  }
}

/** A round that is handed over again replaces its file. */
function getFileName(round: number, newest: { name: string; round: number } | undefined): string {
  return newest?.round === round
    ? newest.name
    : formatPersonalFileName({ round, previous: newest?.round ?? 0 })
}
