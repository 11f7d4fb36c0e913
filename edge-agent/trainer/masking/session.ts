// Persists what a pod has committed itself to in secure aggregation. Each step is recorded before its result is sent,
// so a restarted or replaced pod repeats its answers and gives no others.
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'

import * as z from 'zod'

import { Secrets } from '#federation/privacy/masking/member.ts'
import { HeldShare, MaskingError, MemberKeys, Shares } from '#federation/privacy/masking/messages.ts'
import { fsyncPath } from '#util/files/durable.ts'
import { readRecord, removeTemporaryFiles, writeRecord } from '#util/files/records.ts'

import { UNMASKED_FILE } from '../../state-dir/empty.ts'
import { FinishedUpdate } from '../outbox/outbox.ts'

/** One set of keys, which serves one update in at most one group. Fields are added in order and never change. */
const Session = z.strictObject({
  /** See MaskTask. */
  serial: z.int().min(0),
  update: FinishedUpdate,
  secrets: Secrets,
  keys: MemberKeys,
  joined: z.strictObject({ group: z.string(), own: z.string(), sealed: Shares }).optional(),
  masked: z.strictObject({ held: z.array(HeldShare), digest: z.string(), size: z.int() }).optional(),
  survivors: z.array(z.string()).optional(),
})
export type Session = z.infer<typeof Session>

const SessionRecord = z.strictObject({ formatVersion: z.literal(1), session: Session })
/** A file of its own, because it outlasts the session's secrets. */
const UnmaskedRecord = z.strictObject({ formatVersion: z.literal(1), round: z.int().min(1) })

export interface MaskingRecord {
  /** The last round in which this node helped to unmask a sum; 0 if none. */
  readonly unmaskedRound: number
  readonly session: Session | undefined
}

const SESSION_FILE = 'masking/session.json'

export class SessionStore {
  readonly maskedPath: string
  readonly #folder: string
  readonly #workFolder: string

  constructor(workFolder: string) {
    this.#folder = join(workFolder, 'masking')
    this.#workFolder = workFolder
    this.maskedPath = join(this.#folder, 'masked.update')
  }

  async open(): Promise<void> {
    await mkdir(this.#folder, { recursive: true, mode: 0o700 })
    await fsyncPath(this.#workFolder)
    await removeTemporaryFiles(this.#folder)
  }

  async read(): Promise<MaskingRecord> {
    const unmasked = await this.#read(UNMASKED_FILE, UnmaskedRecord)
    const stored = await this.#read(SESSION_FILE, SessionRecord)
    return { unmaskedRound: unmasked?.round ?? 0, session: stored?.session }
  }

  /** The round is recorded first, so a crash in between forbids more, not less. */
  async save(session: Session): Promise<void> {
    const { round } = session.update
    if (session.survivors && round > (await this.read()).unmaskedRound)
      await writeRecord(join(this.#workFolder, UNMASKED_FILE), { formatVersion: 1, round })
    await writeRecord(join(this.#workFolder, SESSION_FILE), { formatVersion: 1, session })
  }

  /** An unreadable record does not count as an empty one, because it may have forbidden the next step. */
  async #read<Value>(file: string, schema: z.ZodType<Value>): Promise<Value | undefined> {
    return await readRecord(join(this.#workFolder, file), schema).catch(() => {
      throw new MaskingError(
        `${file} in the campaign's directory is unreadable; delete it on the node to let the node take part again`,
      )
    })
  }
}
