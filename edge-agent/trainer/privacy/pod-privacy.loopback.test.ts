// Runs real pods with `privacy` against a scripted hub, and checks what crosses the wire and reaches the pod's log.
import { readFileSync } from 'node:fs'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { pino } from 'pino'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'

import { type Protection, type RowsGuarantee, serializeProtection } from '#federation/privacy/settings.ts'
import { type Assignment, HoldoutSplit, type TrainAssignment } from '#federation/wire/generated/tributary.ts'
import { computeDigest } from '#util/digest.ts'
import { compileTraining, readModel, type TrainingConfigurationInput } from '#training/index.ts'

import { ENTRY } from '../../testing/edge-process.ts'
import { LOCAL as TAIL, rowsAsCsv, ScriptedCampaign } from '../../testing/scripted-campaign.ts'
import { runTraining } from '../trainer.ts'

const LOCAL = { ...TAIL, holdoutSplit: HoldoutSplit.RANDOM }
const CLAIM = { dataset: 'rows', epsilon: 4, delta: 1e-6, maxRounds: 5, metric: { name: 'loss', maximum: 2 } }
const ROWS: RowsGuarantee = {
  type: 'Rows',
  ...CLAIM,
  noiseMultiplier: 1.5,
  metricNoiseMultiplier: 3,
  maximumNorm: 1,
  samplingRate: 0.5,
  batchSize: 8,
  epochs: LOCAL.epochs,
  holdoutFraction: LOCAL.holdoutFraction,
  split: 'Random',
  independentRows: true,
  seed: LOCAL.seed,
}
const MODEL = readModel(
  readFileSync(new URL('../../../libraries/training/testdata/regression.onnx', import.meta.url)),
)
const WAIT = { interval: 5, timeout: 120_000 }
/** 182 samples, and a skipped line that the data report would count. */
const CSV = `${rowsAsCsv(182)}\na,b,target,c,d,other\n`
const WITHHELD = expect.stringContaining('withholds the details; read withheld.log') as unknown

type Kind = NonNullable<Assignment['kind']>

class Pod {
  readonly log: string[] = []
  campaign!: ScriptedCampaign
  folder!: string
  graphs: TrainAssignment['graphs']
  readonly #protection: Protection
  #stop = new AbortController()
  #running: Promise<unknown> = Promise.resolve()
  #deadline = 0

  constructor(protection: Protection) {
    this.#protection = protection
    beforeAll(async () => {
      this.campaign = await ScriptedCampaign.start()
      this.folder = await mkdtemp(join(tmpdir(), 'pod-privacy-'))
      const privacy =
        protection.guarantee?.type === 'Rows' ? { clippingNorm: 1, noiseMultiplier: 1.5 } : undefined
      this.graphs = await this.compile({ privacy })
      await this.restart(CSV)
    })
    afterAll(async () => {
      await this.#end()
      this.campaign.hub.close()
      await rm(this.folder, { recursive: true })
    })
  }

  async compile(settings: Partial<TrainingConfigurationInput>): Promise<TrainAssignment['graphs']> {
    const base = { loss: { type: 'MeanSquaredError' }, optimizer: { type: 'SGD' }, batchSize: 8 } as const
    const { manifest, trainingStep, evaluation } = await compileTraining(MODEL, { ...base, ...settings })
    const { hub } = this.campaign
    const described = hub.addBlob(Buffer.from(JSON.stringify(manifest)))
    return {
      manifest: described,
      trainingStep: hub.addBlob(trainingStep),
      evaluation: hub.addBlob(evaluation),
    }
  }

  async restart(csv: string, dataset: object = {}): Promise<void> {
    await this.#end()
    const path = join(this.folder, 'rows.csv')
    await writeFile(path, csv)
    this.campaign.assign({ kind: { $case: 'idle', value: { reason: 'WaitingForRound' } } })
    this.campaign.messages.length = 0
    this.#stop = new AbortController()
    this.#running = runTraining({
      hub: this.campaign.hub.endpoint,
      campaign: 'f0000000-0000-4000-8000-00000000000b',
      node: 'edge-a',
      dataset: JSON.stringify({ path, labelColumns: ['target', 'other'], ...dataset }),
      dataFolder: this.folder,
      workFolder: join(this.folder, 'work'),
      threadEntry: ENTRY,
      shardEntry: ENTRY,
      softwareVersion: '1.2.3',
      random: () => 0,
      signal: this.#stop.signal,
      protection: this.#protection,
      log: pino({ base: null, timestamp: false }, { write: (line: string) => this.log.push(line) }),
    }).catch(() => undefined)
    await vi.waitUntil(() => this.campaign.received('hello').length > 0, WAIT)
  }

  work($case: 'train' | 'evaluate', changes: Partial<TrainAssignment> = {}): Kind {
    const training = { ...LOCAL, evaluation: '{"minimumSamples":1}' }
    const value = {
      ...this.campaign.train,
      graphs: this.graphs,
      training,
      deadlineUnixMs: (this.#deadline += 1),
    }
    return { $case, value: { ...value, ...changes } }
  }

  /** Returns everything that the pod sent in reply, but its progress. */
  async ask(kind: Kind, confirmed: Protection = this.#protection) {
    const { campaign } = this
    const messages = campaign.messages.length
    const lines = this.log.length
    campaign.hub.uploads.clear()
    campaign.assign({ kind, protectionDigest: computeDigest(Buffer.from(serializeProtection(confirmed))) })
    const listReplies = () =>
      campaign.messages
        .slice(messages)
        .flatMap(({ kind: sent }) => (!sent || sent.$case === 'progress' ? [] : [sent.value]))
    const isUploaded = () =>
      kind.$case === 'train' && this.log.slice(lines).some((line) => line.includes('work done'))
    await vi.waitUntil(() => listReplies().length > 0 || isUploaded(), WAIT)
    const uploads = [...campaign.hub.uploads.values()].map(({ headers }) => headers)
    return { replies: JSON.parse(JSON.stringify(listReplies())) as Record<string, unknown>[], uploads }
  }

  async expectFailure(kind: Kind, reason: string, message: unknown, confirmed?: Protection): Promise<void> {
    const text: unknown = typeof message === 'string' ? expect.stringContaining(message) : message
    const replies = [{ round: expect.any(Number) as unknown, reason, message: text }]
    expect(await this.ask(kind, confirmed)).toEqual({ replies, uploads: [] })
  }

  async #end(): Promise<void> {
    this.#stop.abort(new Error('stopped by the test'))
    await this.#running
  }
}

const NODES = { guarantee: { type: 'Nodes', ...CLAIM, noiseMultiplier: 2 } } as const
const EVALUATION = {
  round: 1,
  parametersDigest: expect.any(String) as unknown,
  columns: expect.any(String) as unknown,
}
const NUMBER = expect.any(Number) as unknown

describe.each([
  {
    name: 'Nodes',
    protection: NODES,
    sent: { samples: '1', steps: '1' },
    released: { metrics: { loss: NUMBER } },
  },
  {
    name: 'Rows',
    protection: { guarantee: ROWS },
    sent: { samples: '1', steps: '4' },
    released: { metrics: {}, noisedMetric: { sum: NUMBER, count: NUMBER } },
  },
])('a pod with $name', ({ protection, sent, released }) => {
  const pod = new Pod(protection)

  it('announces its settings, and works only for a hub that confirms them', async () => {
    expect(pod.campaign.received('hello')).toMatchObject([{ protection: serializeProtection(protection) }])
    for (const kind of ['train', 'evaluate'] as const)
      await pod.expectFailure(pod.work(kind), 'AssignmentRejected', 'has not confirmed', { maxSamples: 1 })
  })

  it('answers no survey, task, initial loss or round beyond maxRounds', async () => {
    const common = { round: 1, deadlineUnixMs: 1 }
    const cases: [Kind, string][] = [
      [{ $case: 'survey', value: { ...common, training: LOCAL, minimumSamples: 1, columns: 4 } }, 'a survey'],
      [{ $case: 'statistics', value: { ...common, request: '{}' } }, 'statistics'],
      [pod.work('evaluate', { training: { ...LOCAL, holdoutFraction: 1 } }), 'an Evaluation task'],
      [pod.work('train', { training: { ...LOCAL, trees: '{}' } }), 'histograms of trees'],
      [pod.work('train', { measureInitialLoss: true }), 'the loss on the training samples'],
      [pod.work('train', { round: 6 }), 'round 6, but maxRounds is 5'],
      [pod.work('evaluate', { round: 0 }), 'round 0'],
    ]
    for (const [kind, message] of cases) await pod.expectFailure(kind, 'AssignmentRejected', message)
  })

  it('sends an update without its loss, and progress in tenths', async () => {
    const { replies, uploads } = await pod.ask(pod.work('train'))
    expect(replies).toEqual([])
    expect(uploads).toMatchObject([
      { 'update-samples': sent.samples, 'update-steps': sent.steps, 'update-loss': '0' },
    ])
    await vi.waitUntil(() => pod.campaign.received('progress').length > 1, WAIT)
    for (const progress of pod.campaign.received('progress'))
      expect(progress).toMatchObject({ totalSteps: 10, loss: 0 })
  })

  it('sends one metric, without statistics, data report or initial evaluation', async () => {
    const { replies } = await pod.ask(pod.work('evaluate'))
    expect(replies).toEqual([{ ...EVALUATION, samples: 1, ...released }])
  })

  it('keeps the details of the data and of a failure in a file on the node', async () => {
    await pod.restart(CSV.replace('target', 'wrong'))
    await pod.expectFailure(pod.work('train', { round: 2 }), 'DatasetMismatch', WITHHELD)
    const local = await readFile(join(pod.folder, 'work', 'withheld.log'), 'utf8')
    expect(local).toMatch(/"samples":182.*"reason":"DatasetMismatch","detail":"data set /s)
    const fields = new Set(pod.log.flatMap((line) => Object.keys(JSON.parse(line) as object)))
    expect([...fields].sort()).toEqual([
      'deadline',
      'detail',
      'kernels',
      'kind',
      'level',
      'msg',
      'reason',
      'round',
    ])
    expect(pod.log.join()).not.toContain('data set')
  })
})

describe('a pod with Rows', () => {
  const pod = new Pod({ guarantee: ROWS })
  const getDigest = async (kind: Kind) =>
    (await pod.ask(kind)).uploads.map((headers) => headers['update-digest'])

  it.each([
    { training: { epochs: 3 }, want: 'epochs is 3, but must be 2' },
    { training: { holdoutFraction: 0.5 }, want: 'holdoutFraction is 0.5' },
    { training: { holdoutSplit: HoldoutSplit.TAIL }, want: 'split is' },
    { training: { seed: 1 }, want: 'seed is 1' },
    { graphs: {}, want: "the graphs' clipping norm is absent" },
    {
      graphs: { privacy: { clippingNorm: 1, noiseMultiplier: 0 } },
      want: "the graphs' noise multiplier is 0",
    },
    {
      graphs: { privacy: { clippingNorm: 1, noiseMultiplier: 1.5 }, batchSize: 9 },
      want: "the graphs' batch size is 9",
    },
  ])('rejects other settings: $want', async ({ training, graphs, want }) => {
    const changes = {
      training: { ...LOCAL, ...training },
      ...(graphs && { graphs: await pod.compile(graphs) }),
    }
    for (const kind of ['train', 'evaluate'] as const)
      await pod.expectFailure(pod.work(kind, changes), 'AssignmentRejected', want)
  })

  it('repeats its releases bit for bit, also after a restart and with another learning rate', async () => {
    const update = await getDigest(pod.work('train'))
    const evaluation = await pod.ask(pod.work('evaluate'))
    expect(update).toEqual([expect.stringMatching(/^sha256:/)])
    await pod.restart(CSV)
    expect(await pod.ask(pod.work('evaluate'))).toEqual(evaluation)
    expect(await getDigest(pod.work('train', { training: { ...LOCAL, learningRate: 0.5 } }))).toEqual(update)
    expect(await getDigest(pod.work('train', { round: 2 }))).not.toEqual(update)
    const { replies } = await pod.ask(pod.work('evaluate', { round: 2 }))
    expect(replies[0]?.['noisedMetric']).not.toEqual(evaluation.replies[0]?.['noisedMetric'])
  })

  it('releases nothing new for a round that is spent, even without its outbox', async () => {
    const parameters = pod.campaign.hub.addBlob(
      new Uint8Array(pod.campaign.compiled.initialParameters.length),
    )
    await rm(join(pod.folder, 'work', 'outbox', 'update.json'))
    for (const kind of ['train', 'evaluate'] as const)
      for (const changes of [{ round: 1 }, { round: 2, parameters }])
        await pod.expectFailure(pod.work(kind, changes), 'AssignmentRejected', 'has released one for round 2')
  })

  it.each([
    { csv: rowsAsCsv(183), reason: 'DatasetNotProtected', want: 'the number of samples has changed' },
    { csv: CSV, dataset: { reread: 'EachRound' }, reason: 'DatasetNotProtected', want: 'is reread' },
  ])('releases nothing if the data set $want', async ({ csv, dataset, reason, want }) => {
    await pod.restart(csv, dataset)
    for (const kind of ['train', 'evaluate'] as const)
      await pod.expectFailure(pod.work(kind, { round: 3 }), reason, want)
  })

  it('spends a round whose training diverges', async () => {
    await pod.restart(CSV)
    for (const learningRate of [3e38, LOCAL.learningRate])
      await pod.expectFailure(
        pod.work('train', { round: 3, training: { ...LOCAL, learningRate } }),
        'TrainingDiverged',
        WITHHELD,
      )
  })

  it('releases nothing if its record is damaged', async () => {
    await writeFile(join(pod.folder, 'work', 'releases.json'), '{')
    for (const kind of ['train', 'evaluate'] as const)
      await pod.expectFailure(pod.work(kind, { round: 3 }), 'DiskUnusable', 'cannot tell which rounds')
  })
})

describe.each([0, 1, 400])('a pod with Rows and %d rows', (rows) => {
  const pod = new Pod({ guarantee: ROWS })

  it('sends the same fields, and repeats its noise after a restart', async () => {
    await pod.restart(rowsAsCsv(rows))
    expect(await pod.ask(pod.work('train'))).toMatchObject({
      replies: [],
      uploads: [{ 'update-samples': '1', 'update-steps': '4', 'update-loss': '0' }],
    })
    const { replies } = await pod.ask(pod.work('evaluate'))
    expect(replies).toEqual([
      { ...EVALUATION, samples: 1, metrics: {}, noisedMetric: { sum: NUMBER, count: NUMBER } },
    ])
    await pod.restart(rowsAsCsv(rows))
    expect((await pod.ask(pod.work('evaluate'))).replies).toEqual(replies)
  })
})
