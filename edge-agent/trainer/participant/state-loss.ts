// Detects that a node trained without the local state of its earlier rounds. The loss is persisted, because the status
// shows only each node's newest report.
import * as z from 'zod'

import type { DataReport } from '#federation/wire/reports/data-report.ts'
import { LOCAL_STATE_LOST } from '#federation/wire/reports/released-messages.ts'
import { formatVersion } from '#util/files/format-version.ts'
import { tryReadRecord, writeRecord } from '#util/files/records.ts'

import type { StateVector } from '../outbox/client-state.ts'

export interface StateFacts {
  /** Whether the parent has accepted an update of this node in an earlier round. */
  readonly hasContributed: boolean
  /** What the node's previous update stored. Undefined if the outbox has no such update. */
  readonly previous: readonly StateVector[] | undefined
  /** The state that the training started from. */
  readonly read: Readonly<Record<string, string>>
  readonly written: readonly StateVector[]
}

/** A training that stores no state had none to lose, and a trainer may begin to store state in any round. */
export function isStateLost({ hasContributed, previous, read, written }: StateFacts): boolean {
  return hasContributed && Object.keys(read).length === 0 && written.length > 0 && previous?.length !== 0
}

const LossRecord = z.object({ formatVersion, campaign: z.string(), round: z.int() })

export class StateLossFile {
  readonly #path: string
  readonly #campaign: string

  constructor(path: string, campaign: string) {
    this.#path = path
    this.#campaign = campaign
  }

  async save(round: number): Promise<void> {
    await writeRecord(this.#path, { formatVersion: 1, campaign: this.#campaign, round })
  }

  /** Puts the note first, because a report keeps only its first notes. */
  async annotate(report: DataReport): Promise<DataReport> {
    const record = await tryReadRecord(this.#path, LossRecord)
    if (record?.campaign !== this.#campaign) return report
    return { ...report, notes: [LOCAL_STATE_LOST, ...report.notes] }
  }
}
