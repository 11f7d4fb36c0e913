// The same campaign with and without secure aggregation, on a real hub with real training pods.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

import { expect, it } from 'vitest'

import { Quantizer } from '#federation/privacy/masking/quantize.ts'
import type { Protection } from '#federation/privacy/settings.ts'
import { podToken } from '#hub/testing/fakes.ts'
import { computeDigest, digestHex } from '#util/digest.ts'

import { LocalCampaign, localRequest, NODES } from './testing/local-campaign.ts'
import { startRecordingProxy } from './testing/recording-proxy.ts'

/** The nodes have 23, 28 and 33 training samples, so one weight is capped. */
const MAX_SAMPLES = 30
const MAX_CHANGE = 4

interface Update {
  readonly bytes: Buffer
  readonly samples: number
}

interface Recording {
  readonly parameters: Float32Array
  /** From the pods' outboxes. */
  readonly updates: Update[]
  readonly wire: Buffer[]
  /** The hub's files, after each upload and at the end. */
  readonly disk: Buffer[]
}

async function record(protection: Protection): Promise<Recording> {
  const training = { loss: { type: 'MeanSquaredError' }, optimizer: { type: 'SGD' }, batchSize: 8 } as const
  const campaign = await LocalCampaign.begin({
    training,
    strategy: { type: 'FedAvg' },
    transfer: { protection },
  })
  const { directory, hub, authority } = campaign.hub
  const disk: Buffer[] = []
  const updates: Update[] = []
  const proxy = await startRecordingProxy({ port: hub.port, authority }, (response) => {
    if (response.includes('HTTP/1.1 201')) disk.push(...readTree(directory))
  })
  try {
    for (const node of NODES) {
      const endpoint = { ...campaign.endpoint(podToken(node)), port: proxy.port, authority: proxy.authority }
      campaign.startPod(node, campaign.stop.signal, endpoint).catch(() => undefined)
    }
    let digest = ''
    for (const round of [1, 2]) {
      digest = (await campaign.finishRound(round)).current!.parametersDigest
      for (const node of NODES) {
        const bytes = readFileSync(join(campaign.workFolder(node), 'outbox', `${round}.update`))
        updates.push({ bytes, samples: localRequest(node, round).samples.count })
      }
    }
    disk.push(...readTree(directory))
    return { parameters: await campaign.parameters(digest), updates, disk, wire: proxy.received() }
  } finally {
    proxy.close()
    await campaign.end()
  }
}

/** The hub may delete files meanwhile. */
function readTree(directory: string): Buffer[] {
  try {
    return readdirSync(directory, { withFileTypes: true }).flatMap((entry) => {
      const path = join(directory, entry.name)
      return entry.isDirectory() ? readTree(path) : readIfPresent(path)
    })
  } catch {
    return []
  }
}

function readIfPresent(path: string): Buffer[] {
  try {
    return [readFileSync(path)]
  } catch {
    return []
  }
}

/** The update as a pod would send it if it applied no masks, apart from the random rounding. */
function quantize({ bytes, samples }: Update): Int32Array {
  const values = new Float32Array(Uint8Array.from(bytes).buffer)
  const contribution = { samples, length: values.length, norm: 0, roundingKey: new Uint8Array(32) }
  return new Quantizer({ range: MAX_CHANGE, maxWeight: MAX_SAMPLES }, contribution).next(values)
}

/** The forms in which any of the updates appears: two neighboring values, the same quantized, or the digest. */
function findForms(places: readonly Buffer[], updates: readonly Update[]): string[] {
  const forms = new Set<string>()
  for (const update of updates) {
    const words = quantize(update)
    const at = words.findIndex(
      (word, index) => Math.min(Math.abs(word), Math.abs(words[index + 1] ?? 0)) > 1000,
    )
    expect(at).not.toBe(-1)
    for (const place of places) {
      if (place.includes(update.bytes.subarray(4 * at, 4 * at + 8))) forms.add('values')
      if (place.includes(digestHex(computeDigest(update.bytes)))) forms.add('digest')
      if (includesNearly(place, words.subarray(at, at + 2))) forms.add('quantized')
    }
  }
  return [...forms].sort()
}

function includesNearly(place: Buffer, words: Int32Array): boolean {
  const isNear = (offset: number, index: number) =>
    Math.abs(place.readInt32LE(offset + 4 * index) - words[index]!) <= 1
  for (let offset = 0; offset + 8 <= place.length; offset++)
    if (isNear(offset, 0) && isNear(offset, 1)) return true
  return false
}

it('secure aggregation merges the same model as a plain campaign, but no plain update reaches the hub', async () => {
  const plain = await record({ maxSamples: MAX_SAMPLES })
  const secureAggregation = { minMembers: 3, maxChange: MAX_CHANGE }
  const masked = await record({ maxSamples: MAX_SAMPLES, secureAggregation })

  const closeToPlain = Array.from(plain.parameters, (value) => expect.closeTo(value, 6) as number)
  expect([...masked.parameters]).toEqual(closeToPlain)

  expect(findForms(masked.wire, masked.updates)).toEqual([])
  expect(findForms(masked.disk, masked.updates)).toEqual([])
  const hasCounts = ({ wire }: Recording) =>
    wire.some((bytes) => /update-(samples|steps|loss)/.test(bytes.toString()))
  expect(hasCounts(masked)).toBe(false)

  // The searches do find what is there.
  expect(findForms(plain.wire, plain.updates)).toEqual(['digest', 'values'])
  expect(findForms(plain.disk, plain.updates)).toEqual(['digest', 'values'])
  expect(findForms([Buffer.from(quantize(masked.updates[0]!).buffer)], masked.updates)).toEqual(['quantized'])
  expect(hasCounts(plain)).toBe(true)
}, 300_000)
