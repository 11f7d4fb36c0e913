// Compares the hub's metrics with those of the published model on the pooled held-out rows. The nodes differ in size
// and in the mean of a label, sit behind two real edge controllers, and one update arrives a round late.
import { existsSync } from 'node:fs'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

import { afterEach, expect, it } from 'vitest'

import { BlobStore } from '#federation/coordinator/store/blobs.ts'
import { AttemptRecord } from '#federation/coordinator/store/records.ts'
import { LateUpdates, type ModelVersion, type PublishRequest } from '#federation/wire/generated/tributary.ts'
import { HubHttp } from '#federation/wire/transfer/http.ts'
import { uploadUpdate } from '#federation/wire/transfer/upload.ts'
import { call } from '#hub/testing/clients.ts'
import { operatorToken } from '#hub/testing/fakes.ts'
import { computeDigest } from '#util/digest.ts'
import { InferenceSession, Tensor } from '#training/onnx/onnx-runtime.ts'

import { SETTINGS } from './testing/flat-model.ts'
import { CAMPAIGN, LOCAL, MODEL, NODES } from './testing/local-campaign.ts'
import { type Zone, Zones } from './testing/zones.ts'

const [FAST, SLOW, OTHER] = NODES
const LABELS = 2

let zones: Zones
afterEach(async () => await zones.end())

let planCount = 0

/** Every plan differs from the last, which makes the hub and the controllers check their deadlines. */
async function plan(number: number, tiers: Zone[]): Promise<void> {
  const planned = zones.campaign.buildPlan(number, {
    tiers: tiers.map(({ node }) => node),
    evaluationDeadlineSeconds: 600 + planCount++,
  })
  const training = { ...planned.training!, local: { ...LOCAL, evaluation: '{"minimumSamples":5}' } }
  const round = { ...planned.round!, minimumUpdates: 2 }
  await zones.campaign.apply({ ...planned, training, round })
}

/** Uploads a round 1 update that is far larger than the others. */
async function uploadLate(zone: Zone): Promise<void> {
  const { hub, folder, stop } = zones.campaign
  const record = join(hub.directory, 'campaigns', CAMPAIGN, 'rounds', '1', 'plan.json')
  const { base } = AttemptRecord.parse(JSON.parse(await readFile(record, 'utf8')))
  const bytes = Buffer.from(new Float32Array(base.size / 4).fill(5).buffer)
  const path = join(folder, 'late.update')
  await writeFile(path, bytes)
  const http = new HubHttp(await zone.endpointFor(SLOW))
  const file = { path, digest: computeDigest(bytes), size: bytes.length, parameters: base.digest }
  const update = { campaign: CAMPAIGN, round: 1, participant: SLOW, samples: 1, steps: 3, loss: 0.5, ...file }
  await uploadUpdate(update, { http, signal: stop.signal, random: Math.random }).finally(() => http.destroy())
}

async function readHeldOut(node: string): Promise<number[][]> {
  const lines = (await readFile(join(zones.campaign.folder, `${node}.csv`), 'utf8')).split('\n').slice(1)
  return lines
    .slice(-Math.floor(lines.length * LOCAL.holdoutFraction))
    .map((line) => line.split(',').map(Number))
}

/** Follows scikit-learn: r2 is the mean over the label columns. */
async function computePooled(model: Uint8Array): Promise<Record<string, number>> {
  const rows = (await Promise.all(NODES.map(readHeldOut))).flat()
  const session = await InferenceSession.create(model)
  const x = Float32Array.from(rows.flatMap(([a, , b, c, , d]) => [a!, b!, c!, d!]))
  const outputs = await session.run({ [session.inputNames[0]!]: new Tensor('float32', x, [rows.length, 4]) })
  const predicted = outputs[session.outputNames[0]!]!.data as Float32Array
  const mean = (values: number[]): number => values.reduce((sum, value) => sum + value, 0) / values.length
  const columns = [1, 4].map((column, k) => {
    const labels = rows.map((row) => row[column]!)
    const squared = mean(labels.map((label, i) => (label - predicted[i * LABELS + k]!) ** 2))
    return { squared, r2: 1 - squared / mean(labels.map((label) => (label - mean(labels)) ** 2)) }
  })
  return { loss: mean(columns.map(({ squared }) => squared)), r2: mean(columns.map(({ r2 }) => r2)) }
}

it('reports the metrics of the pooled rows with skewed nodes, zones and a late update', async () => {
  let aheadMs = 0
  const clock = { now: () => Date.now() + aheadMs }
  zones = await Zones.begin({ ...SETTINGS, lateUpdates: LateUpdates.CARRY }, { clock })
  const { campaign } = zones
  const tiers = [zones.zone('east', [FAST, SLOW]), zones.zone('west', [OTHER])]
  await plan(1, tiers)
  await Promise.all(tiers.map(async (zone) => await zone.start()))
  await zones.startPods(FAST, OTHER)
  await expect
    .poll(async () => (await campaign.state()).tiers.map(({ received }) => received))
    .toEqual([1, 1])
  // Pass the zone's deadline, the round's deadline, and the wait for the slow node's evaluation.
  tiers[0]!.clockAheadMs = 300_000
  await plan(1, tiers)
  await expect.poll(async () => (await campaign.state()).current?.received).toBe(2)
  aheadMs += 600_000
  await plan(1, tiers)
  await expect.poll(async () => (await campaign.state()).current?.evaluations).toBe(2)
  aheadMs += 60_000
  await plan(1, tiers)
  await expect.poll(async () => (await campaign.state()).history.length).toBe(1)
  await uploadLate(tiers[0]!)
  await expect.poll(async () => (await campaign.state()).participants[1]?.countsNext).toBe(true)
  await zones.startPods(SLOW)
  await expect.poll(async () => (await campaign.state()).participants[1]?.connected).toBe(true)
  await plan(2, tiers)
  await expect.poll(async () => (await campaign.state()).history.length).toBe(2)

  const { current, initial, outliers } = await campaign.state()
  expect(current).toMatchObject({ received: 3, late: { counted: 1 }, details: { nodes: 3, withheld: {} } })
  const { control } = campaign.clients
  const request = { modelUid: MODEL, campaign: CAMPAIGN, round: 2 }
  const version = await call<PublishRequest, ModelVersion>(
    control.publishVersion.bind(control),
    request,
    operatorToken,
  )
  const pooled = await computePooled(await new BlobStore(campaign.hub.directory).read(version.digest))
  for (const [name, value] of Object.entries(pooled))
    expect(Math.abs(current!.metrics[name]! - value), name).toBeLessThan(1e-6 * Math.max(1, Math.abs(value)))
  expect(version.metrics).toEqual(current?.metrics)
  expect(initial).toMatchObject({ evaluations: 2, details: { nodes: 2 } })
  expect(outliers?.nodes).toMatchObject([{ node: SLOW, round: 2 }])
  // A controller keeps only the newest round's statistics.
  const rounds = join(tiers[1]!.folder, 'campaigns', CAMPAIGN, 'rounds')
  await expect
    .poll(() => ['1', '2'].map((round) => existsSync(join(rounds, round, 'statistics'))))
    .toEqual([false, true])
})
