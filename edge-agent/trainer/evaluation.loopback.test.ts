// Tests the statistics that a training pod sends, against a scripted hub.
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { pino } from 'pino'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import { summarizeEvaluations } from '#federation/metrics/summarize.ts'
import type { EvaluationResult, LocalTraining } from '#federation/wire/generated/tributary.ts'
import { updatePath } from '#federation/wire/protocol.ts'

import { ENTRY } from '../testing/edge-process.ts'
import { LOCAL, rowsAsCsv, ScriptedCampaign } from '../testing/scripted-campaign.ts'
import { runTraining } from './trainer.ts'

const CAMPAIGN = 'f0000000-0000-4000-8000-00000000000c'
const SETTINGS = { minimumSamples: 10 }
const TRAINING = { ...LOCAL, evaluation: JSON.stringify(SETTINGS) }

let campaign: ScriptedCampaign
let dir: string
let stopPod: () => Promise<unknown>

beforeEach(async () => {
  campaign = await ScriptedCampaign.start()
  dir = await mkdtemp(join(tmpdir(), 'evaluation-'))
  await writeFile(join(dir, 'rows.csv'), rowsAsCsv(40))
})

afterEach(async () => {
  await stopPod()
  campaign.hub.close()
  await rm(dir, { recursive: true })
})

function startPod(work = 'work', isEvaluator = false): void {
  const stop = new AbortController()
  const pod = runTraining({
    hub: campaign.hub.endpoint,
    campaign: CAMPAIGN,
    node: 'edge-a',
    softwareVersion: '1.2.3',
    dataset: JSON.stringify({ path: join(dir, 'rows.csv'), labelColumns: ['target', 'other'] }),
    dataFolder: dir,
    workFolder: join(dir, work),
    threadEntry: ENTRY,
    shardEntry: ENTRY,
    log: pino({ level: 'silent' }),
    isEvaluator,
    random: () => 0,
    signal: stop.signal,
  }).catch(() => undefined)
  stopPod = async () => {
    stop.abort(new Error('the pod is stopped'))
    return await pod
  }
}

async function train(training: LocalTraining = TRAINING): Promise<Uint8Array | undefined> {
  const path = updatePath(CAMPAIGN, 1, 'edge-a')
  campaign.hub.uploads.delete(path)
  campaign.assignTraining({ training })
  await expect.poll(() => campaign.hub.uploads.get(path)?.accepted).toBe(true)
  return campaign.hub.uploads.get(path)?.received
}

async function evaluate(
  changes: Parameters<ScriptedCampaign['assignEvaluation']>[0],
): Promise<EvaluationResult> {
  const before = campaign.received('evaluation').length
  campaign.assignEvaluation({ training: TRAINING, ...changes })
  await expect.poll(() => campaign.received('evaluation')).toHaveLength(before + 1)
  return campaign.received('evaluation')[before] as EvaluationResult
}

describe('a training pod', () => {
  it('attaches the initial evaluation to its first evaluation only, even after a restart', async () => {
    startPod()
    await train()
    await stopPod()
    campaign.assign({ kind: { $case: 'idle', value: { reason: 'WaitingForRound' } } })
    startPod()
    // The scripted hub assigns the initial parameters again, so both evaluations must agree.
    const { samples, metrics, statistics, initial } = await evaluate({})
    expect(Object.keys(statistics?.values ?? {}).sort()).toEqual(['errors', 'outputs', 'target'])
    expect(initial).toEqual({ samples, metrics, statistics })
    expect((await evaluate({ round: 2 })).initial).toBeUndefined()
  })

  it('reports that its held-out samples changed during a restart, although their number did not', async () => {
    const rows = rowsAsCsv(40).trimEnd().split('\n')
    const changes = []
    // The first change affects only a training row.
    for (const [index, lines] of [rows, rows.with(1, rows[2]!), rows.with(-1, rows[2]!)].entries()) {
      await writeFile(join(dir, 'rows.csv'), `${lines.join('\n')}\n`)
      campaign.assign({ kind: { $case: 'idle', value: { reason: 'WaitingForRound' } } })
      startPod()
      const { samples, heldOutChanged } = await evaluate({ round: index + 1 })
      changes.push([samples, heldOutChanged])
      await stopPod()
    }
    expect(changes).toEqual([
      [10, undefined],
      [10, undefined],
      [10, true],
    ])
  })

  it('uploads the same update without an initial evaluation, with one, and when it fails', async () => {
    await mkdir(join(dir, 'blocked', 'initial.json'), { recursive: true })
    const updates = []
    for (const [work, training] of [
      ['plain', LOCAL],
      ['evaluating', TRAINING],
      ['blocked', TRAINING],
    ] as const) {
      campaign.assignTraining({ training })
      startPod(work)
      updates.push(await train(training))
      await stopPod()
    }
    expect(updates).toEqual([updates[0], updates[0], updates[0]])
    expect(campaign.received('failure')).toEqual([])
  })

  it('evaluates all samples without training, and its statistics agree with the graph', async () => {
    startPod()
    const result = await evaluate({ training: { ...TRAINING, holdoutFraction: 1 } })
    const { metrics } = summarizeEvaluations([{ ...result, participant: 'edge-a', metrics: {} }], SETTINGS)
    expect(result).toMatchObject({ samples: 40, initial: undefined })
    expect(metrics['meanSquaredError']).toBeCloseTo(result.metrics['meanSquaredError'] ?? NaN, 6)
  })

  it('sends no statistics unless asked, and withholds those of few samples', async () => {
    startPod()
    expect((await evaluate({ training: LOCAL })).statistics).toBeUndefined()
    expect(await evaluate({ training: { ...TRAINING, holdoutFraction: 0.2 } })).toMatchObject({
      samples: 8,
      metrics: { loss: expect.any(Number) as number },
      statistics: { values: {}, withheld: 'TooFewSamples' },
    })
  })

  it('answers a statistics assignment without a model', async () => {
    const request = JSON.stringify({ columns: [{ name: 'a' }] })
    campaign.assign({ kind: { $case: 'statistics', value: { round: 1, request, deadlineUnixMs: 1000 } } })
    startPod()
    await expect.poll(() => campaign.received('evaluation')).toHaveLength(1)
    const [result] = campaign.received('evaluation') as EvaluationResult[]
    expect(result).toMatchObject({
      round: 1,
      samples: 40,
      parametersDigest: '',
      statistics: { withheld: '' },
    })
    expect(result?.metrics).toEqual({})
  })

  it('reports a metric that is not finite, with a remedy', async () => {
    startPod()
    const parameters = campaign.hub.addBlob(Buffer.alloc(campaign.compiled.initialParameters.length, 0x7e))
    campaign.assignEvaluation({ training: TRAINING, parameters })
    await expect.poll(() => campaign.received('failure')).toHaveLength(1)
    expect(campaign.received('failure')[0]).toMatchObject({
      reason: 'TrainingDiverged',
      message: expect.stringMatching(
        /^metric loss on the held-out samples is \w+; check the node's data/,
      ) as string,
    })
  })
})

it("scores all rows as an evaluator, and rejects a hub's request to train", async () => {
  startPod('work', true)
  expect(await evaluate({ round: 0, training: { ...TRAINING, holdoutFraction: 1 } })).toMatchObject({
    round: 0,
    samples: 40,
  })
  expect(campaign.received('hello')).toMatchObject([{ isEvaluator: true }])
  campaign.assignTraining({ training: TRAINING })
  await expect.poll(() => campaign.received('failure')).toMatchObject([{ reason: 'AssignmentRejected' }])
  expect(campaign.hub.uploads.size).toBe(0)
})

it('sends no score as an evaluator if the node has trained in the campaign', async () => {
  startPod()
  await train()
  await stopPod()
  campaign.assignEvaluation({ training: { ...TRAINING, holdoutFraction: 1 } })
  startPod('work', true)
  await expect.poll(() => campaign.received('failure')).toMatchObject([{ reason: 'EvaluatorHasTrained' }])
  expect(campaign.received('evaluation')).toEqual([])
})
