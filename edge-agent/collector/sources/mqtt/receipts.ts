// Deduplicates QoS 1 messages. Receipts are persisted with the rows, to recognize redeliveries after a crash.
import { crc32 } from 'node:zlib'

import type { SensorState } from '../../store/state.ts'

export interface Packet {
  readonly topic: string
  readonly payload: Uint8Array | string
  readonly messageId?: number | undefined
  readonly dup: boolean
}

interface Chunk {
  readonly number: number
  readonly receipts: number[]
}

const PREFIX = 'receipts/'
/** Keys are reused, so that deletions do not pile up in memory while the disk is full. */
const KEYS = 2_048
const toChunkKey = (chunk: number) => `${PREFIX}${chunk % KEYS}`
/** Receipts are stored in numbered chunks, so that a commit writes only the newest chunk. */
const CHUNK_LENGTH = 64
const MIN_RECEIPTS = 2_048
/** The number of possible packet identifiers. */
const MAX_RECEIPTS = 65_535
/** Limits receipts to about a tenth of the database. */
const BYTES_PER_RECEIPT = 160

export class Receipts {
  readonly #state: SensorState
  readonly #capacity: number
  /** Oldest first. A receipt packs a message's packet identifier and checksum into one number. */
  readonly #chunks: Chunk[]
  /** Maps each receipt to the newest chunk that contains it. */
  readonly #chunkByReceipt = new Map<number, number>()

  /** @param maximumBytes size limit of the sensor's database */
  constructor(state: SensorState, maximumBytes: number) {
    this.#state = state
    this.#capacity = Math.min(MAX_RECEIPTS, maximumBytes / BYTES_PER_RECEIPT)
    this.#chunks = state
      .restore<Chunk>(PREFIX)
      .map(([, chunk]) => chunk)
      .sort((one, other) => one.number - other.number)
    for (const { number, receipts } of this.#chunks)
      for (const receipt of receipts) this.#chunkByReceipt.set(receipt, number)
  }

  /**
   * Returns false for a redelivery: a repeated packet id with the DUP flag (MQTT 5, section 4.4). `window` is the peak
   * number of unacknowledged messages. Keeps 2 × `window` receipts, because acknowledgments may be lost.
   */
  record({ topic, payload, messageId = 0, dup }: Packet, window: number): boolean {
    const receipt = messageId * 2 ** 32 + crc32(payload, crc32(topic))
    if (dup && this.#chunkByReceipt.has(receipt)) return false
    let chunk = this.#chunks.at(-1)
    if (!chunk || chunk.receipts.length >= CHUNK_LENGTH) {
      this.#trimTo(Math.min(this.#capacity, Math.max(MIN_RECEIPTS, 2 * window)))
      chunk = { number: (chunk?.number ?? 0) + 1, receipts: [] }
      this.#chunks.push(chunk)
    }
    const { number, receipts } = chunk
    receipts.push(receipt)
    this.#chunkByReceipt.set(receipt, number)
    this.#state.set(toChunkKey(number), () => ({ number, receipts }))
    return true
  }

  #trimTo(count: number): void {
    const excess = this.#chunks.length - Math.ceil(count / CHUNK_LENGTH)
    for (const { number, receipts } of this.#chunks.splice(0, Math.max(0, excess))) {
      for (const receipt of receipts)
        if (this.#chunkByReceipt.get(receipt) === number) this.#chunkByReceipt.delete(receipt)
      this.#state.delete(toChunkKey(number))
    }
  }
}
