// What the export keeps on the hub's volume: how far each campaign is exported, and the waiting rounds of deleted
// campaigns. The rounds of other campaigns wait in their round logs. A lost position costs only time, because the
// export can read it back from the bucket.
import { join } from 'node:path'
import type { Logger } from 'pino'
import * as z from 'zod'
import { LoggedRound } from '#crds/round-summary/stored.ts'
import { formatVersion } from '#util/files/format-version.ts'
import { listDirectory, readRecord, removeTree, tryReadRecord, writeRecord } from '#util/files/records.ts'
import { sumBy } from '#util/sum.ts'
import { ExportedCampaign } from './row.ts'

const POSITION_FILE = 'position.json'
const Position = z.object({ formatVersion, storageUri: z.string(), exported: z.int().min(0) })
const SavedRounds = z.object({ formatVersion, campaign: ExportedCampaign, rounds: z.array(LoggedRound) })

interface Chunk {
  readonly file: string
  readonly last: number
  readonly count: number
  /** Held in memory until the volume has room. */
  unsaved?: readonly LoggedRound[] | undefined
}

export interface BacklogOptions {
  /** Has one subdirectory per campaign. */
  readonly directory: string
  readonly storageUri: string
  readonly logger: Pick<Logger, 'warn' | 'error'>
}

export class Backlog {
  campaign: ExportedCampaign
  /** The last round in the bucket. */
  exported = 0
  /** True once all rounds that are left have been handed to `keep`. */
  isDeleted = false
  #chunks: Chunk[] = []
  readonly #options: BacklogOptions
  readonly #directory: string

  constructor(campaign: ExportedCampaign, options: BacklogOptions) {
    this.campaign = campaign
    this.#options = options
    this.#directory = join(options.directory, campaign.uid)
  }

  /** Loads all backlogs, and removes those with neither a campaign nor rounds. An unreadable one is left alone. */
  static async loadAll(
    options: BacklogOptions,
    findCampaign: (uid: string) => ExportedCampaign | undefined,
  ): Promise<Backlog[]> {
    const backlogs: Backlog[] = []
    for (const uid of await listDirectory(options.directory)) {
      try {
        const backlog = await Backlog.#load(uid, options, findCampaign(uid))
        if (backlog) backlogs.push(backlog)
        else await removeTree(join(options.directory, uid))
      } catch (error) {
        options.logger.error({ err: error, campaign: uid }, 'cannot export the rounds of a deleted campaign')
      }
    }
    return backlogs
  }

  static async #load(
    uid: string,
    options: BacklogOptions,
    live?: ExportedCampaign,
  ): Promise<Backlog | undefined> {
    const directory = join(options.directory, uid)
    let backlog = live && new Backlog(live, options)
    // If the campaign still exists, a crash interrupted its deletion, and its log has these rounds too.
    for (const file of live ? [] : await listDirectory(directory)) {
      const saved = file === POSITION_FILE ? undefined : await readRecord(join(directory, file), SavedRounds)
      if (!saved) continue
      backlog ??= Object.assign(new Backlog(saved.campaign, options), { isDeleted: true })
      backlog.#chunks.push(describeChunk(saved.rounds))
    }
    const position = await tryReadRecord(join(directory, POSITION_FILE), Position)
    if (backlog && position?.storageUri === options.storageUri) backlog.exported = position.exported
    return backlog
  }

  /** The number of kept rounds that are not exported yet. */
  get kept(): number {
    return sumBy(this.#chunks, ({ last, count }) => Math.max(0, Math.min(count, last - this.exported)))
  }

  /** Keeps rounds of a campaign that is being deleted, in ascending order. */
  async keep(rounds: readonly LoggedRound[]): Promise<void> {
    this.#chunks.push({ ...describeChunk(rounds), unsaved: rounds })
    await this.save()
  }

  /** Never throws. Deleting a campaign is how a user frees a full volume, so a later call may succeed. */
  async save(): Promise<void> {
    try {
      for (const chunk of this.#chunks.filter(({ unsaved }) => unsaved)) {
        const record = { formatVersion: 1, campaign: this.campaign, rounds: chunk.unsaved }
        await writeRecord(join(this.#directory, chunk.file), record)
        chunk.unsaved = undefined
      }
    } catch (error) {
      this.#warn(error, 'failed to persist the rounds of a deleted campaign; they wait in memory')
    }
  }

  /** Returns the next kept rounds that are not exported yet. */
  async readKept(): Promise<LoggedRound[]> {
    const chunk = this.#chunks.find(({ last }) => last > this.exported)
    if (!chunk) return []
    const path = join(this.#directory, chunk.file)
    const rounds = chunk.unsaved ?? (await readRecord(path, SavedRounds))?.rounds
    if (!rounds) throw new Error(`${path} is missing: restart the hub`)
    return rounds.filter(({ round }) => round > this.exported)
  }

  async advance(exported: number): Promise<void> {
    this.exported = exported
    const position = { formatVersion: 1, storageUri: this.#options.storageUri, exported }
    await writeRecord(join(this.#directory, POSITION_FILE), position).catch((error: unknown) =>
      this.#warn(error, 'failed to persist the position of the round export'),
    )
  }

  async remove(): Promise<void> {
    await removeTree(this.#directory)
  }

  #warn(error: unknown, message: string): void {
    this.#options.logger.warn({ err: error, campaign: this.campaign.uid }, message)
  }
}

/** The file names sort in the order of the rounds. */
function describeChunk(rounds: readonly LoggedRound[]): Chunk {
  const last = rounds.at(-1)?.round ?? 0
  return { file: `rounds-${String(last).padStart(10, '0')}.json`, last, count: rounds.length }
}
