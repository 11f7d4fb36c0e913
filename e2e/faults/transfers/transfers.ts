// Runs a pod's transfer client over a faulty link. The link counts all bytes, including protocol overhead.
import { createHash } from 'node:crypto'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { CAMPAIGN, campaignPlan } from '#federation/coordinator/testing/plans.ts'
import { downloadBlob } from '#federation/wire/transfer/download.ts'
import type { CampaignState } from '#federation/wire/generated/tributary.ts'
import { HubHttp } from '#federation/wire/transfer/http.ts'
import { type Direction, Link, type LinkOptions } from '#federation/wire/testing/link.ts'
import { uploadUpdate } from '#federation/wire/transfer/upload.ts'
import type { BlobReference } from '#federation/wire/blob-files.ts'
import { createClients } from '#hub/testing/clients.ts'
import { applyCampaign, applyModel, getCampaign } from '#hub/testing/control.ts'
import { operatorToken, podToken, tinyModel } from '#hub/testing/fakes.ts'
import { KillableHub } from '#hub/testing/killable-hub.ts'
import { modelPlan, until } from '#hub/testing/scenario.ts'

/** 100 Mbit/s. */
const LINK_BYTES_PER_SECOND = 12_500_000
const TIMEOUT_MS = 10 * 60_000
const NODE = 'a'

export interface Outcome {
  /** File size in bytes. */
  readonly size: number
  /** Bytes that crossed the link in the transfer's direction. */
  readonly crossed: number
  readonly cuts: number
  /** Whether the received data matches what was sent. */
  readonly intact: boolean
  /** The longest time without traffic on the link. */
  readonly longestPauseMs: number
}

export type TransferFault = Pick<LinkOptions, 'cutEvery'> & {
  /** Silently drops all traffic after this many bytes. */
  readonly silentAfter?: number
}

/** A hub with an open round. The round's parameters and the expected update have the same size. */
export class Transfers {
  readonly #hub: KillableHub
  readonly #dir: string
  readonly #size: number
  readonly #parameters: BlobReference
  readonly #bytesPerSecond: number

  /** @param size size in bytes of both the update and the parameters; must be a multiple of 4 */
  static async open(size: number, bytesPerSecond = LINK_BYTES_PER_SECOND): Promise<Transfers> {
    const parameters = randomValues(size, 1)
    const hub = await KillableHub.create(tinyModel(parameters))
    await openRound(hub)
    const folder = await mkdtemp(join(tmpdir(), 'transfers-'))
    const reference = { size, digest: sha256Digest(toBytes(parameters)) }
    return new Transfers(hub, folder, reference, bytesPerSecond)
  }

  private constructor(hub: KillableHub, folder: string, parameters: BlobReference, bytesPerSecond: number) {
    this.#bytesPerSecond = bytesPerSecond
    this.#hub = hub
    this.#dir = folder
    this.#size = parameters.size
    this.#parameters = parameters
  }

  async close(): Promise<void> {
    await this.#hub.remove()
    await rm(this.#dir, { recursive: true, force: true })
  }

  /** Uploads an update. Call at most once per instance, because the hub accepts one update per node. */
  async up(fault: TransferFault): Promise<Outcome> {
    const bytes = toBytes(randomValues(this.#size, 2))
    const path = join(this.#dir, 'update')
    await writeFile(path, bytes)
    const digest = sha256Digest(bytes)
    const facts = { samples: 10, steps: 10, loss: 0.5, parameters: this.#parameters.digest }
    const update = {
      campaign: CAMPAIGN,
      round: 1,
      participant: NODE,
      path,
      size: this.#size,
      digest,
      ...facts,
    }
    return await this.#transfer('up', fault, async (http, signal) => {
      const outcome = await uploadUpdate(update, { http, signal, random: () => 0.5 })
      // The hub verifies the digest before it accepts, so acceptance implies intact data.
      return outcome.kind === 'accepted'
    })
  }

  async down(fault: TransferFault): Promise<Outcome> {
    return await this.#transfer('down', fault, async (http, signal) => {
      const folder = await mkdtemp(join(this.#dir, 'blobs-'))
      const path = await downloadBlob(this.#parameters, folder, { http, signal, random: () => 0.5 })
      return sha256Digest(await readFile(path)) === this.#parameters.digest
    })
  }

  async #transfer(
    direction: Direction,
    { cutEvery, silentAfter }: TransferFault,
    work: (http: HubHttp, signal: AbortSignal) => Promise<boolean>,
  ): Promise<Outcome> {
    const { port, authority } = this.#hub.endpoint
    const bytesPerSecond = this.#bytesPerSecond
    const link = await Link.open({ port, bytesPerSecond, ...(cutEvery && { cutEvery }) })
    const readToken = async (): Promise<string> => Promise.resolve(podToken(NODE))
    const http = new HubHttp({ host: '127.0.0.1', port: link.port, authority, readToken })
    const monitor = new LinkMonitor(link, direction, silentAfter)
    try {
      const intact = await work(http, AbortSignal.timeout(TIMEOUT_MS))
      const { cuts, crossed } = link
      const longestPauseMs = monitor.longestPauseMs
      return { size: this.#size, crossed: crossed[direction], cuts, intact, longestPauseMs }
    } finally {
      monitor.stop()
      http.destroy()
      link.close()
    }
  }
}

/** Polls a link to measure the longest pause. Makes the link drop all traffic after `silentAfter` bytes. */
class LinkMonitor {
  longestPauseMs = 0
  readonly #timer: NodeJS.Timeout

  constructor(link: Link, direction: Direction, silentAfter = Infinity) {
    let crossed = 0
    let since = performance.now()
    let silenced = false
    this.#timer = setInterval(() => {
      const now = performance.now()
      if (link.crossed[direction] !== crossed) {
        crossed = link.crossed[direction]
        since = now
      }
      this.longestPauseMs = Math.max(this.longestPauseMs, now - since)
      if (silenced || crossed < silentAfter) return
      silenced = true
      link.silence()
    }, 5)
  }

  stop(): void {
    clearInterval(this.#timer)
  }
}

async function openRound(hub: KillableHub): Promise<void> {
  const clients = createClients(hub.endpoint)
  const { control } = clients
  const { round: planned } = campaignPlan()
  if (!planned) throw new Error('the test plan has no round')
  const round = { ...planned, deadlineSeconds: 3600 }
  await applyModel(control, modelPlan(), operatorToken)
  await applyCampaign(control, campaignPlan({ round }), operatorToken)
  await until(async () => {
    const state: CampaignState = await getCampaign(control, { uid: CAMPAIGN }, operatorToken)
    return state.current?.round === 1
  })
  clients.close()
}

/** Generates finite pseudo-random values that do not compress. */
function randomValues(size: number, seed: number): Float32Array<ArrayBuffer> {
  const values = new Float32Array(size / Float32Array.BYTES_PER_ELEMENT)
  let state = seed
  for (let i = 0; i < values.length; i++) {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0
    values[i] = state / 2 ** 32 - 0.5
  }
  return values
}

function toBytes({ buffer, byteLength }: Float32Array<ArrayBuffer>): Uint8Array {
  return new Uint8Array(buffer, 0, byteLength)
}

function sha256Digest(bytes: Uint8Array): string {
  return `sha256:${createHash('sha256').update(bytes).digest('hex')}`
}
