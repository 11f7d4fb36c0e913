// Tests a training pod against a scripted hub, including connection failures.
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { pino } from 'pino'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'

import { getQuantization } from '#federation/codecs/codec.ts'
import { updateLayout } from '#federation/codecs/layout.ts'
import { encodeParameterDelta } from '#federation/codecs/deltas/lossless-delta.ts'
import { encodeQuantizedDelta } from '#federation/codecs/deltas/quantized-delta.ts'
import { computeDigest } from '#util/digest.ts'
import { HoldoutSplit } from '#federation/wire/generated/tributary.ts'
import { blobPath, updatePath } from '#federation/wire/protocol.ts'
import { Pacer } from '#federation/wire/transfer/pacer.ts'

import { LOCAL, ScriptedCampaign, rowsAsCsv } from '../testing/scripted-campaign.ts'
import { ENTRY } from '../testing/edge-process.ts'
import { Readings } from '#data-readers/formats/testing/readings.ts'
import { runTraining } from './trainer.ts'

const CAMPAIGN = 'f0000000-0000-4000-8000-00000000000b'
const log = pino({ level: process.env['EDGE_TEST_LOG'] ?? 'silent' })

let campaign: ScriptedCampaign
let folder: string
let stop: AbortController
let pods: Promise<unknown>[]

beforeEach(async () => {
  campaign = await ScriptedCampaign.start()
  folder = await mkdtemp(join(tmpdir(), 'train-'))
  await writeFile(join(folder, 'rows.csv'), rowsAsCsv(40))
  stop = new AbortController()
  pods = []
})

afterEach(async () => {
  stop.abort(new Error('the test is over'))
  await Promise.allSettled(pods)
  campaign.hub.close()
  await rm(folder, { recursive: true })
})

interface Changes {
  readonly dataset?: string
  readonly random?: () => number
  readonly bytesPerSecond?: number
}

async function startPod(changes: Changes = {}): Promise<string> {
  const pod = runTraining({
    hub: campaign.hub.endpoint,
    campaign: CAMPAIGN,
    node: 'edge-a',
    dataset: changes.dataset ?? datasetJson('rows.csv'),
    bytesPerSecond: changes.bytesPerSecond,
    dataFolder: folder,
    workFolder: join(folder, 'work'),
    threadEntry: ENTRY,
    shardEntry: ENTRY,
    softwareVersion: '1.2.3',
    log,
    random: changes.random ?? (() => 0),
    signal: stop.signal,
  })
  pods.push(pod)
  return await pod
}

function datasetJson(file: string, labelColumns = ['target', 'other']): string {
  return JSON.stringify({ path: join(folder, file), labelColumns })
}

function upload(round = 1) {
  return campaign.hub.uploads.get(updatePath(CAMPAIGN, round, 'edge-a'))
}

describe('a training pod', () => {
  it('sends a hello, trains, uploads, evaluates and exits', async () => {
    campaign.assignTraining()
    const pod = startPod()
    await expect.poll(() => upload()?.accepted).toBe(true)
    expect(campaign.received('hello')).toEqual([
      { campaign: CAMPAIGN, softwareVersion: '1.2.3', round: 0, runsTasks: true, growsTrees: true },
    ])
    expect(campaign.received('progress').at(-1)).toMatchObject({ round: 1, steps: 8, totalSteps: 8 })
    const sent = upload()!
    expect(sent.headers).toMatchObject({
      'update-samples': '30',
      'update-parameters': campaign.train.parameters?.digest,
    })

    campaign.assignEvaluation({ parameters: campaign.hub.addBlob(sent.received) })
    await expect.poll(() => campaign.received('evaluation')).toHaveLength(1)
    expect(campaign.received('evaluation')[0]).toMatchObject({
      round: 1,
      samples: 10,
      metrics: { loss: expect.any(Number) as number },
    })
    campaign.finish()
    expect(await pod).toBe('Completed')
    expect(campaign.received('failure')).toEqual([])
  })

  it('includes new rows in the next round if reread is EachRound', async () => {
    const dataset = JSON.stringify({
      ...(JSON.parse(datasetJson('rows.csv')) as object),
      reread: 'EachRound',
    })
    campaign.assignTraining()
    startPod({ dataset }).catch(() => undefined)
    await expect.poll(() => upload()?.accepted).toBe(true)
    await writeFile(join(folder, 'rows.csv'), rowsAsCsv(80))
    campaign.assignTraining({ round: 2 })
    await expect.poll(() => upload(2)?.accepted).toBe(true)
    expect([upload(), upload(2)].map((sent) => sent?.headers['update-samples'])).toEqual(['30', '60'])

    const training = { ...LOCAL, holdoutSplit: HoldoutSplit.RANDOM }
    campaign.assignTraining({ round: 3, training })
    await expect.poll(() => campaign.received('failure')).toHaveLength(1)
    expect(campaign.received('failure')[0]).toMatchObject({
      reason: 'DatasetMismatch',
      message: expect.stringContaining('set evaluation.split of the FederatedRound to Tail') as string,
    })
  })

  it('trains on the same samples after a mid-round kill, even if new rows have arrived', async () => {
    const dataset = JSON.stringify({
      ...(JSON.parse(datasetJson('rows.csv')) as object),
      reread: 'EachRound',
    })
    campaign.assignTraining({ training: { ...LOCAL, epochs: 1_000_000 } })
    const first = startPod({ dataset })
    await expect.poll(() => campaign.received('progress').length).toBeGreaterThan(0)
    stop.abort(new Error('the pod is killed'))
    await expect(first).rejects.toThrow('the pod is killed')

    stop = new AbortController()
    await writeFile(join(folder, 'rows.csv'), rowsAsCsv(80))
    campaign.assignTraining()
    startPod({ dataset }).catch(() => undefined)
    await expect.poll(() => upload()?.accepted).toBe(true)
    expect(upload()?.headers['update-samples']).toBe('30')
  })

  it('reports that a sensor has no readings yet, and trains once readings arrive', async () => {
    const dataset = JSON.stringify({
      ...(JSON.parse(datasetJson('presses.sqlite')) as object),
      sqlite: { table: 'readings' },
      time: { column: 'time', format: 'Milliseconds' },
      groupBy: ['device'],
      reread: 'EachRound',
      collected: true,
    })
    campaign.assignTraining()
    startPod({ dataset }).catch(() => undefined)
    const message = expect.stringContaining('this node has no readings of the sensor yet') as string
    await expect
      .poll(() => campaign.received('failure'))
      .toEqual([{ round: 1, reason: 'DatasetUnreadable', message }])

    const [header = '', ...lines] = rowsAsCsv(40).split('\n')
    using readings = new Readings(join(folder, 'presses.sqlite'), header.split(','))
    readings.add(
      ...lines.map((line, time) => ({ time, device: 'press', values: line.split(',').map(Number) })),
    )
    campaign.assignTraining({ round: 2 })
    await expect.poll(() => upload(2)?.accepted).toBe(true)
    expect(upload(2)?.headers['update-samples']).toBe('30')
  })

  it('limits its transfers to the configured bandwidth', async () => {
    const waitMs = vi.spyOn(Pacer.prototype, 'waitMs')
    campaign.assignTraining()
    startPod({ bytesPerSecond: 1_000_000 }).catch(() => undefined)
    await expect.poll(() => upload()?.accepted).toBe(true)
    const fetched = campaign.hub.requests.filter(({ method }) => method === 'GET')
    expect([...new Set(fetched.map(({ limit }) => limit))]).toEqual(['1000000'])
    expect(waitMs.mock.calls.map(([bytes]) => bytes)).toEqual([upload()?.received.length])
    waitMs.mockRestore()
  })

  it('reconstructs parameters from a chain of deltas', async () => {
    campaign.assignTraining()
    const pod = startPod()
    await expect.poll(() => upload()?.accepted).toBe(true)
    const layout = updateLayout(campaign.compiled.manifest.parameters)
    const base = new Float32Array(campaign.compiled.initialParameters.slice().buffer)
    const merged = base.map((value, index) => value + Math.fround(0.01 * Math.sin(index)))
    const quantization = getQuantization('Int4', 0)
    const between = await encodeQuantizedDelta({ base, next: merged, layout, quantization, seed: 1 })
    const next = between.published.map((value) => value * 2)
    const parameters = campaign.hub.addBlob(new Uint8Array(next.buffer))
    const deltas = [
      {
        baseDigest: computeDigest(new Uint8Array(between.published.buffer)),
        blob: campaign.hub.addBlob(encodeParameterDelta(between.published, next, layout)),
      },
      { baseDigest: campaign.train.parameters!.digest, blob: campaign.hub.addBlob(between.delta) },
    ]
    campaign.assignEvaluation({ parameters, deltas })
    await expect.poll(() => campaign.received('evaluation')).toHaveLength(1)
    expect(campaign.received('evaluation')[0]).toMatchObject({ parametersDigest: parameters.digest })
    expect(campaign.hub.requests.filter(({ path }) => path === blobPath(parameters.digest))).toEqual([])
    campaign.finish()
    await pod
  })

  it.each([
    {
      name: 'reconstructs parameters from cached ones and a delta',
      spoil: (bytes: Uint8Array) => bytes,
      full: 0,
    },
    {
      name: 'downloads the full parameters if the delta is corrupt',
      spoil: (bytes: Uint8Array) => bytes.subarray(0, 40),
      full: 1,
    },
    { name: 'downloads the full parameters if the delta is missing', spoil: undefined, full: 1 },
  ])('$name', async ({ spoil, full }) => {
    campaign.assignTraining()
    const pod = startPod()
    await expect.poll(() => upload()?.accepted).toBe(true)
    const base = new Float32Array(campaign.compiled.initialParameters.slice().buffer)
    const next = base.map((value, index) => value + Math.fround(0.01 * Math.sin(index)))
    const parameters = campaign.hub.addBlob(new Uint8Array(next.buffer))
    const bytes = encodeParameterDelta(base, next, updateLayout(campaign.compiled.manifest.parameters))
    const blob = spoil
      ? campaign.hub.addBlob(spoil(bytes))
      : { digest: computeDigest(bytes), size: bytes.length }
    campaign.assignEvaluation({
      parameters,
      deltas: [{ baseDigest: campaign.train.parameters!.digest, blob }],
    })
    await expect.poll(() => campaign.received('evaluation')).toHaveLength(1)
    expect(campaign.received('evaluation')[0]).toMatchObject({ parametersDigest: parameters.digest })
    const fetched = campaign.hub.requests.filter(({ path }) => path === blobPath(parameters.digest))
    expect(fetched).toHaveLength(full)
    campaign.finish()
    await pod
  })

  it('caches the parameters that the hub names as the base of a later delta', async () => {
    campaign.assignTraining()
    const pod = startPod()
    await expect.poll(() => upload()?.accepted).toBe(true)
    const first = campaign.train.parameters!.digest
    const base = new Float32Array(campaign.compiled.initialParameters.slice().buffer)
    const [middle, last] = [1, 2].map((round) => base.map((value) => value + Math.fround(0.01 * round)))
    const parameters = campaign.hub.addBlob(new Uint8Array(middle!.buffer))
    campaign.assignEvaluation({ parameters, keptParameters: first })
    await expect.poll(() => campaign.received('evaluation')).toHaveLength(1)
    const layout = updateLayout(campaign.compiled.manifest.parameters)
    const blob = campaign.hub.addBlob(encodeParameterDelta(base, last!, layout))
    const wanted = campaign.hub.addBlob(new Uint8Array(last!.buffer))
    campaign.assignEvaluation({ parameters: wanted, deltas: [{ baseDigest: first, blob }] })
    await expect.poll(() => campaign.received('evaluation')).toHaveLength(2)
    expect(campaign.received('evaluation')[1]).toMatchObject({ parametersDigest: wanted.digest })
    expect(campaign.hub.requests.filter(({ path }) => path === blobPath(wanted.digest))).toEqual([])
    campaign.finish()
    await pod
  })

  it('reconnects after every disconnect and replies to the repeated assignment', async () => {
    campaign.assignEvaluation()
    const pod = startPod()
    await expect.poll(() => campaign.received('evaluation').length).toBe(1)
    for (const count of [2, 3, 4]) {
      campaign.hub.cutConnections()
      await expect.poll(() => campaign.received('evaluation').length).toBe(count)
    }
    expect(campaign.streams).toBe(4)
    expect(campaign.received('hello')).toEqual(
      Array.from({ length: 4 }, () => ({
        campaign: CAMPAIGN,
        softwareVersion: '1.2.3',
        round: 0,
        runsTasks: true,
        growsTrees: true,
      })),
    )
    campaign.finish()
    expect(await pod).toBe('Completed')
  })

  it('completes downloads and uploads over an unreliable connection', async () => {
    campaign.hub.faults = [100, 0, 2000, 50, 1].map((cut) => ({
      cutResponseAfter: cut,
      cutRequestAfter: cut,
    }))
    campaign.assignTraining()
    const pod = startPod()
    await expect.poll(() => upload()?.accepted).toBe(true)
    campaign.finish()
    await pod
  })

  it('produces a bit-identical update in a new pod with an empty work directory', async () => {
    campaign.assignTraining()
    const first = startPod()
    await expect.poll(() => upload()?.accepted).toBe(true)
    const bytes = upload()!.received
    campaign.finish()
    await first
    await rm(join(folder, 'work'), { recursive: true })
    campaign.hub.uploads.clear()
    campaign.assignTraining()
    const second = startPod()
    await expect.poll(() => upload()?.accepted).toBe(true)
    expect(upload()!.received.equals(bytes)).toBe(true)
    campaign.finish()
    await second
  })

  it('reports and uploads the finished update after a restart instead of retraining', async () => {
    campaign.assignTraining()
    campaign.hub.faults = Array.from({ length: 10_000 }, () => ({})).map((fault, index) =>
      index < 4 ? fault : { status: 503 },
    )
    const first = startPod()
    await expect.poll(() => campaign.hub.requests.some(({ method }) => method === 'PATCH')).toBe(true)
    stop.abort(new Error('the pod is killed'))
    await expect(first).rejects.toThrow('the pod is killed')

    stop = new AbortController()
    campaign.hub.faults = []
    campaign.messages.length = 0
    const second = startPod()
    await expect.poll(() => upload()?.accepted).toBe(true)
    expect(campaign.received('progress')).toEqual([])
    expect(campaign.received('hello')[0]).toMatchObject({ round: 1 })
    campaign.finish()
    await second
  })

  it("commits an accepted update's client state even if the response was lost", async () => {
    campaign.hub.close()
    campaign = await ScriptedCampaign.start({ type: 'FedDyn', alpha: 0.5 })
    const runTwoRounds = async (disturb: () => Promise<void>): Promise<Buffer> => {
      campaign.assignTraining()
      await disturb()
      campaign.assignTraining({ round: 2 })
      await expect.poll(() => upload(2)?.accepted).toBe(true)
      return upload(2)!.received
    }
    const accepted = async () => await expect.poll(() => upload()?.accepted).toBe(true)
    const undisturbed = startPod()
    const wanted = await runTwoRounds(accepted)
    campaign.finish()
    await undisturbed

    await rm(join(folder, 'work'), { recursive: true })
    campaign.hub.uploads.clear()
    // Cut every response after the upload, so that the hub accepts the update but the pod never finds out.
    campaign.hub.faults = [
      ...new Array<object>(4).fill({}),
      ...new Array<object>(9).fill({ cutBeforeAnswer: true }),
    ]
    campaign.assign({ kind: { $case: 'idle', value: { reason: 'WaitingForRound' } } })
    const first = startPod()
    const got = await runTwoRounds(async () => {
      await accepted()
      stop.abort(new Error('the pod is killed'))
      await expect(first).rejects.toThrow('the pod is killed')
      stop = new AbortController()
      campaign.hub.faults = []
      startPod().catch(() => {})
    })
    expect(got.equals(wanted)).toBe(true)
    campaign.finish()
  })

  it('abandons a round when a newer one is assigned', async () => {
    campaign.assignTraining({ training: { ...LOCAL, epochs: 1_000_000 } })
    const pod = startPod()
    await expect.poll(() => campaign.received('progress').length).toBeGreaterThan(0)
    campaign.assignTraining({ round: 2 })
    await expect.poll(() => upload(2)?.accepted).toBe(true)
    expect(upload(1)).toBeUndefined()
    campaign.finish()
    await pod
  })

  it.each([
    {
      name: 'a missing data set',
      dataset: () => datasetJson('none.csv'),
      want: { reason: 'DatasetUnreadable', message: expect.stringContaining('none.csv') as string },
    },
    {
      name: 'a data set with the wrong number of columns',
      dataset: () => datasetJson('rows.csv', ['target']),
      want: { reason: 'DatasetMismatch', message: expect.stringContaining('needs 4') as string },
    },
    {
      name: 'a data set outside the data directory',
      dataset: () => JSON.stringify({ path: '/etc/passwd.csv', labelColumns: ['y'] }),
      want: { reason: 'DatasetUnreadable', message: expect.stringContaining('is not in') as string },
    },
    {
      name: 'a configuration that is not JSON',
      dataset: () => 'rows.csv',
      want: {
        reason: 'DatasetUnreadable',
        message: expect.stringContaining('expected a JSON object') as string,
      },
    },
  ])('reports $name to the hub', async ({ dataset, want }) => {
    campaign.assignTraining()
    const pod = startPod({ dataset: dataset() })
    await expect.poll(() => campaign.received('failure')).toEqual([{ round: 1, ...want }])
    campaign.finish()
    await pod
  })

  it.each([
    {
      name: 'training that diverges',
      change: () => ({ training: { ...LOCAL, learningRate: 1e30 } }),
      reason: 'TrainingDiverged',
    },
    {
      name: 'parameters of the wrong length',
      change: () => ({ parameters: campaign.hub.addBlob(Buffer.alloc(8)) }),
      reason: 'GraphsUnusable',
    },
    {
      name: 'an invalid graph',
      change: () => ({
        graphs: { ...campaign.train.graphs!, trainingStep: campaign.hub.addBlob(Buffer.from('no graph')) },
      }),
      reason: 'GraphsUnusable',
    },
    {
      name: 'a missing blob',
      change: () => ({ parameters: { digest: `sha256:${'0'.repeat(64)}`, size: 4 } }),
      reason: 'BlobRefused',
    },
  ])('reports $name to the hub', async ({ change, reason }) => {
    campaign.assignTraining(change())
    const pod = startPod()
    await expect.poll(() => campaign.received('failure')).toMatchObject([{ round: 1, reason }])
    campaign.finish()
    await pod
  })

  it('reports a rejected update to the hub once', async () => {
    campaign.hub.verdict = { status: 422, title: 'UpdateRefused', detail: 'element 3 is not finite' }
    campaign.assignTraining()
    const pod = startPod()
    const want = { round: 1, reason: 'UpdateRefused', message: 'UpdateRefused: element 3 is not finite' }
    await expect.poll(() => campaign.received('failure')).toEqual([want])
    campaign.finish()
    await pod
  })

  it('does not report a late update as a failure', async () => {
    campaign.hub.verdict = { status: 410, title: 'RoundClosed', detail: 'round 1 is over' }
    campaign.assignTraining()
    const pod = startPod()
    await expect.poll(() => campaign.hub.requests.some(({ method }) => method === 'PATCH')).toBe(true)
    campaign.finish()
    await pod
    expect(campaign.received('failure')).toEqual([])
  })

  it('does not accumulate state for late updates', async () => {
    campaign.hub.close()
    campaign = await ScriptedCampaign.start({ type: 'FedDyn', alpha: 0.5 })
    campaign.hub.verdict = { status: 410, title: 'RoundClosed', detail: 'the round is over' }
    const sentIn = (round: number): boolean =>
      campaign.hub.requests.some(
        ({ method, path }) => method === 'PATCH' && path === updatePath(CAMPAIGN, round, 'edge-a'),
      )
    const pod = startPod()
    for (const round of [1, 2]) {
      campaign.assignTraining({ round })
      await expect.poll(() => sentIn(round)).toBe(true)
    }
    campaign.finish()
    await pod
    // Only round 2's vector remains, because that update might have been accepted.
    expect(await readdir(join(folder, 'work', 'state'))).toHaveLength(1)
  })
})
