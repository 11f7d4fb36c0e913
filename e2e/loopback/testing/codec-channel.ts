// Simulates a node's upload by encoding its delta with the campaign's codec and decoding it again.
import { roundingSeed } from '#edge-agent/trainer/participant/seed.ts'
import { encodeWithFeedback, openUpdate } from '#federation/codecs/codec.ts'
import {
  type TransferConfigurationInput,
  readTransferConfiguration,
} from '#federation/codecs/configuration.ts'
import { type Layout, updateLayout } from '#federation/codecs/layout.ts'
import { decodeAll } from '#federation/codecs/reader.ts'
import { bytesSource } from '#federation/codecs/source.ts'
import type { LocalTrainer } from '#training/index.ts'

import { LOCAL } from './local-campaign.ts'

/** Returns deltas as the hub would decode them, and tracks each node's error-feedback residual. */
export class CodecChannel {
  readonly #residuals = new Map<string, Float32Array>()
  readonly #transfer: TransferConfigurationInput
  readonly #layout: Layout

  constructor(transfer: TransferConfigurationInput, { manifest }: LocalTrainer) {
    this.#transfer = transfer
    this.#layout = updateLayout(manifest.parameters)
  }

  async transmit(node: string, round: number, change: Float64Array): Promise<Float64Array> {
    const { codec, errorFeedback } = readTransferConfiguration(this.#transfer).upload
    const settings = { layout: this.#layout, codec, seed: roundingSeed(LOCAL.seed, round, node) }
    const before = errorFeedback ? this.#residuals.get(node) : undefined
    const { encoded: bytes, residual } = await encodeWithFeedback(Float32Array.from(change), before, settings)
    this.#residuals.set(node, residual)
    return Float64Array.from(await decodeAll(await openUpdate(bytesSource(bytes), this.#layout, codec)))
  }
}
