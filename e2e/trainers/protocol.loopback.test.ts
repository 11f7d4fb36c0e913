// The pod's side of docs/reference/protocol.md#trainer-protocol. The test is the trainer, and also a faulty one.
import { execFileSync } from 'node:child_process'
import { mkdir, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises'
import { type IncomingMessage, request } from 'node:http'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'

import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import type { TrainingFailure } from '#federation/wire/training-failures.ts'
import { decodeSafetensors, encodeSafetensors, type Tensor } from '#util/safetensors/file.ts'

import { toBytes } from '#util/typed-arrays.ts'
import { floats, TrainerHarness } from './harness.ts'

type Task = Record<'id' | 'kind' | 'parameters' | 'state' | 'output' | 'outputState', string>

const counter = (name: string, value: bigint): Tensor => ({
  name,
  dtype: 'I64',
  shape: [],
  data: toBytes(BigInt64Array.of(value)),
})

const STORED = [
  floats('l.2.weight', [1, 2, 3, 4], [2, 2]),
  floats('l.10.weight', [0.5, 0.25], [2], 'BF16'),
  floats('l.1.weight', [3], [1], 'F64'),
  floats('bn.running_var', [1, 1]),
  counter('bn.num_batches_tracked', 7n),
  floats('body', [0.1, 0.2]),
]
const NAMES = [...STORED.map(({ name }) => name), 'head']
const RECORD = { version: 1, names: NAMES, tied: { head: 'l.2.weight' }, frozen: ['body'] }
const MODEL = encodeSafetensors(STORED, { 'tributary.tensors': JSON.stringify(RECORD) })
const TRAINED = [
  floats('l.2.weight', [2, 2, 3, 5], [2, 2]),
  floats('l.10.weight', [1, 0.25], [2], 'F16'),
  floats('l.1.weight', [4], [1], 'F64'),
  floats('bn.running_var', [0.5, 2]),
]
const RESULT = { samples: 8, steps: 2, metrics: { loss: 0.5 } }
const SECRET = 'patient-4711'

let harness: TrainerHarness

beforeEach(async () => {
  harness = await TrainerHarness.start(MODEL)
})
afterEach(async () => await harness[Symbol.asyncDispose]())

const locate = (name: string): string => join(harness.folder, name)
const replace = (tensor: Tensor): Tensor[] => [...TRAINED.filter(({ name }) => name !== tensor.name), tensor]

async function call(
  path: string,
  body?: object | string,
): Promise<{ status: number | undefined; body: string }> {
  const options = {
    socketPath: locate('socket'),
    path,
    method: body === undefined ? 'GET' : 'POST',
    agent: false,
  }
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    request(options, resolve)
      .on('error', reject)
      .end(typeof body === 'string' ? body : JSON.stringify(body))
  })
  return { status: response.statusCode, body: await text(response) }
}

async function take(): Promise<Task> {
  return JSON.parse((await call('/v1/task')).body) as Task
}

async function finish(task: Task, tensors: readonly Tensor[] = TRAINED, result: object | string = RESULT) {
  await writeFile(locate(task.output), encodeSafetensors(tensors))
  return await call(`/v1/tasks/${task.id}/result`, result)
}

async function catchFailure(job: Promise<unknown>): Promise<TrainingFailure> {
  return await job.then(
    () => Promise.reject(new Error('the job succeeded')),
    (error: unknown) => error as TrainingFailure,
  )
}

describe('a task', () => {
  it("has every name in the model's order, 16-bit floats widened, and integers and ties as in the file", async () => {
    const trained = harness.train()
    const task = await take()
    expect(task).toMatchObject({
      kind: 'train',
      round: 1,
      rounds: 5,
      node: 'edge-a',
      seed: 7,
      names: NAMES,
      ordered: true,
    })
    expect(Object.keys(task)).not.toContain('learningRate')
    const { tensors } = decodeSafetensors(Uint8Array.from(await readFile(locate(task.parameters))))
    const expected = [
      ...STORED.with(1, floats('l.10.weight', [0.5, 0.25])),
      floats('head', [1, 2, 3, 4], [2, 2]),
    ]
    expect(new Set(tensors)).toEqual(new Set(expected))
    expect(await finish(task)).toEqual({ status: 200, body: '{"notes":[]}' })
    expect(await trained).toMatchObject({
      samples: 8,
      steps: 2,
      loss: 0.5,
      size: 9 * 4,
      tensors: {
        'l.2.weight': [2, 2, 3, 5],
        'l.10.weight': [1, 0.25],
        'l.1.weight': [4],
        'bn.running_var': [0.5, 2],
      },
    })
  })

  it('keeps every value of a tensor that is read in several slices', async () => {
    const values = Array.from({ length: 600_001 }, (_, index) => index)
    await harness[Symbol.asyncDispose]()
    harness = await TrainerHarness.start([floats('first', [1]), floats('large', values, undefined, 'F64')])
    const trained = harness.trainOnly()
    const task = await take()
    const [large] = decodeSafetensors(await readFile(locate(task.parameters))).tensors
    expect(Buffer.compare(large?.data ?? Buffer.of(), toBytes(Float64Array.from(values)))).toBe(0)
    await finish(task, [
      floats('first', [3]),
      floats(
        'large',
        values.map((value) => 2 * value),
      ),
    ])
    await trained
    expect(Buffer.compare(await harness.readUpdate(), toBytes(Float32Array.from([2, ...values])))).toBe(0)
  })

  it('has the settings of spec.training and the config', async () => {
    const training = { batchSize: 4, optimizer: { type: 'Adam', beta1: 0.8 }, loss: { type: 'Huber' } }
    harness.settings = { training, config: { depth: '3' } }
    const trained = harness.train()
    const task = await take()
    expect(task).toMatchObject({ ...training, learningRate: 0.1, epochs: 2, config: { depth: '3' } })
    await finish(task)
    await trained
  })

  it('leaves no files of earlier rounds, and keeps a state that the trainer does not replace', async () => {
    const states: (string | undefined)[] = []
    for (const next of ['first', undefined, 'third', undefined]) {
      const trained = harness.train()
      const task = await take()
      states.push('state' in task ? await readFile(locate(task.state), 'utf8') : undefined)
      if (next !== undefined) await writeFile(locate(task.outputState), next)
      await finish(task)
      await trained
    }
    expect(states).toEqual([undefined, 'first', 'first', 'third'])
    expect(await readdir(harness.folder)).toHaveLength(['socket', 'parameters', 'state', 'output'].length)
  })

  it("carries the codec's rounding error beside the trainer's state", async () => {
    const transfer = JSON.stringify({
      upload: { codec: { type: 'TopK', fraction: 0.15 }, errorFeedback: true },
    })
    const updates: string[] = []
    for (let round = 0; round < 2; round++) {
      const trained = harness.trainOnly({ encoding: { transfer, seed: 1 } })
      const task = await take()
      await writeFile(locate(task.outputState), 'state')
      await finish(task)
      const result = await trained
      expect(result.state.map(({ name }) => name)).toEqual(['residual', 'trainer'])
      updates.push(result.digest)
      await harness.accept(result)
    }
    expect(updates[1]).not.toBe(updates[0])
  })

  it('is followed by an evaluation of the same parameters if the strategy needs the initial loss', async () => {
    const trained = harness.train({ measureInitialLoss: true })
    const training = await take()
    await finish(training)
    const evaluation = await take()
    expect(evaluation).toMatchObject({ kind: 'evaluate', parameters: training.parameters })
    await call(`/v1/tasks/${evaluation.id}/result`, { samples: 3, metrics: { loss: 2 } })
    expect(await trained).toMatchObject({ initialLoss: 2, loss: 0.5 })
  })

  it('takes progress while it is open, and then tells the trainer to stop', async () => {
    const cancel = new AbortController()
    const canceled = catchFailure(harness.train({}, cancel.signal))
    const path = `/v1/tasks/${(await take()).id}/progress`
    expect((await call(path, { steps: 1, totalSteps: 4, note: SECRET })).status).toBe(204)
    expect(harness.progress).toEqual([{ steps: 1, totalSteps: 4, loss: 0 }])
    cancel.abort()
    await canceled
    expect((await call(path, { steps: 2, totalSteps: 4 })).status).toBe(410)
  })
})

describe('a result', () => {
  it.each([
    [
      'the tied name instead of the stored one',
      [...TRAINED.slice(1), floats('head', [2, 2, 3, 5], [2, 2])],
      [],
    ],
    ['both tied names', [...TRAINED, floats('head', [2, 2, 3, 5], [2, 2], 'BF16')], []],
    [
      'a frozen tensor that was rounded and widened again',
      [...TRAINED, floats('body', [0.10009765625, 0.2001953125])],
      [],
    ],
    ['a frozen tensor that is only rounded', [...TRAINED, floats('body', [0.1, 0.2], [2], 'BF16')], []],
    [
      'a changed counter',
      [...TRAINED, counter('bn.num_batches_tracked', 9n)],
      ['keep their initial values: bn.num_batches_tracked'],
    ],
    ['a counter that the model lacks', [...TRAINED, counter(SECRET, 1n)], ['ignored 1 integer']],
  ])('may have %s', async (_name, tensors, notes) => {
    const trained = harness.train()
    expect((await finish(await take(), tensors)).status).toBe(200)
    expect((await trained).tensors['l.2.weight']).toEqual([2, 2, 3, 5])
    const evaluated = harness.evaluate()
    await call(`/v1/tasks/${(await take()).id}/result`, { samples: 2, metrics: { loss: 1 } })
    const { data } = await evaluated
    expect(data).toMatchObject({
      samples: 10,
      notes: notes.map((note): unknown => expect.stringContaining(note)),
    })
    expect(JSON.stringify(data)).not.toContain(SECRET)
  })

  it.each<[string, Tensor[], object | string, string]>([
    ['a missing tensor', TRAINED.slice(1), RESULT, "lacks 1 of the model's 4 tensors (l.2.weight)"],
    [
      'an extra tensor',
      [...TRAINED, floats(SECRET, [1])],
      RESULT,
      'has 1 floating-point tensors that the model lacks',
    ],
    [
      'another shape',
      replace(floats('l.2.weight', [1, 2, 3, 4], [4, 1])),
      RESULT,
      'l.2.weight must have the shape [2, 2]',
    ],
    [
      'integers for a weight',
      replace({ ...counter('l.1.weight', 1n), shape: [1] }),
      RESULT,
      'has the type I64',
    ],
    ['ties that differ', [...TRAINED, floats('head', [0, 0, 0, 0], [2, 2])], RESULT, 'are tied'],
    ['a changed frozen tensor', [...TRAINED, floats('body', [0.1, 0.3])], RESULT, 'body is frozen'],
    ['no samples', TRAINED, { ...RESULT, samples: 0 }, 'samples is 0'],
    ['text for samples', TRAINED, { samples: SECRET }, 'samples must be an integer'],
    ['a fraction of steps', TRAINED, { ...RESULT, steps: 1.5 }, 'steps must be an integer'],
    ['a list of metrics', TRAINED, { ...RESULT, metrics: [SECRET] }, 'metrics must be an object'],
    ["Python's NaN", TRAINED, `{"samples": 1, "metrics": {"${SECRET}": NaN}}`, 'not a JSON object'],
  ])('is rejected for %s, without quoting the trainer', async (_name, tensors, result, expected) => {
    const failure = catchFailure(harness.train())
    expect((await finish(await take(), tensors, result)).status).toBe(422)
    const { reason, message } = await failure
    expect(reason).toBe('TrainerResultInvalid')
    expect(message).toContain(expected)
    expect(message).not.toContain(SECRET)
  })

  it('tells the trainer which metrics of its training are not used', async () => {
    const trained = harness.train()
    const { body } = await finish(await take(), TRAINED, { samples: 1, metrics: { loss: 1, train_acc: 0.5 } })
    expect(JSON.parse(body)).toEqual({
      notes: [expect.stringMatching(/stay on the node: 1 \("train_acc"\)$/)],
    })
    await trained
  })

  it('keeps the metrics of the received model apart, and repeats known warnings with each evaluation', async () => {
    harness.settings = { metrics: ['loss', 'epsilon', 'accuracy'].map((name) => ({ name, as: name })) }
    const trained = harness.train()
    const metrics = { loss: 1, epsilon: 3, accuracy: 0.5, [SECRET]: 1 }
    const warnings = ['SamePartition', SECRET]
    const { body } = await finish(await take(), TRAINED, {
      samples: 2,
      metrics,
      beforeTraining: ['accuracy'],
      warnings,
    })
    expect(body).toMatch(/warnings other than SamePartition, .* are dropped/)
    expect((await trained).metrics).toEqual({
      training: { epsilon: { sum: 6, count: 2 } },
      received: { accuracy: { sum: 1, count: 2 } },
    })
    const evaluated = harness.evaluate()
    await call(`/v1/tasks/${(await take()).id}/result`, { samples: 0, warnings: 'of an older trainer' })
    expect((await evaluated).warnings).toEqual(['SamePartition'])
    expect(JSON.stringify(await evaluated)).not.toContain(SECRET)
  })

  it('tells the trainer of unknown fields, and of a model that it did not change', async () => {
    const trained = harness.train()
    const { body } = await finish(await take(), STORED, { samples: 1, loss: 1 })
    const notes = [
      'unknown fields are dropped: loss; metrics belong in "metrics"',
      'the trainer returned the model unchanged',
    ]
    expect(JSON.parse(body)).toEqual({ notes })
    await trained
  })

  it('tells the trainer where its JSON is broken', async () => {
    const failure = catchFailure(harness.train())
    expect((await finish(await take(), TRAINED, '{"samples":.5}')).body).toContain("Unexpected token '.'")
    await failure
  })

  it('tells the trainer itself which of its tensors are unknown', async () => {
    const failure = catchFailure(harness.train())
    expect((await finish(await take(), [...TRAINED, floats(SECRET, [1])])).body).toContain(SECRET)
    await failure
  })

  it.each([NaN, Infinity])('fails the round for a value of %s', async (value) => {
    const failure = catchFailure(harness.train())
    await finish(await take(), replace(floats('bn.running_var', [1, value])))
    expect(await failure).toMatchObject({
      reason: 'TrainingDiverged',
      message: expect.stringContaining('bn.running_var') as string,
    })
  })

  it('needs steps only with FedNova', async () => {
    const trained = harness.train()
    await finish(await take(), TRAINED, { samples: 1, steps: null, error: null })
    expect(await trained).toMatchObject({ steps: 1, loss: 0 })
    harness.settings = { needsSteps: true }
    const failure = catchFailure(harness.train())
    await finish(await take(), TRAINED, { samples: 1 })
    expect((await failure).message).toContain('FedNova needs steps')
  })

  it.each([
    [
      'OutOfMemory',
      'the trainer reported OutOfMemory: raise trainer.container.resources or lower the batch size',
    ],
    [`KeyError: ${SECRET}`, 'the trainer reported Failed'],
    [{ message: SECRET }, 'the trainer reported Failed'],
  ])('passes on only the code of the error %j', async (error, message) => {
    const failure = catchFailure(harness.train())
    expect((await call(`/v1/tasks/${(await take()).id}/result`, { error })).status).toBe(200)
    expect(await failure).toMatchObject({ reason: 'TrainerFailed', message })
  })
})

describe('the shared directory', () => {
  const valid = encodeSafetensors(TRAINED)

  it.each<[string, (path: string) => Promise<unknown>, string]>([
    ['missing', async () => Promise.resolve(), 'there is no file'],
    ['empty', async (path) => writeFile(path, ''), 'does not start with a safetensors header'],
    ['truncated', async (path) => writeFile(path, valid.subarray(0, -1)), 'truncated'],
    ['a directory', async (path) => mkdir(path), 'not a readable regular file'],
    [
      'a pipe',
      async (path) => Promise.resolve(execFileSync('mkfifo', [path])),
      'not a readable regular file',
    ],
    [
      'a link',
      async (path) => writeFile(harness.data, valid).then(async () => symlink(harness.data, path)),
      'links are not followed',
    ],
  ])('rejects an output that is %s', async (_name, create, expected) => {
    const failure = catchFailure(harness.train())
    const task = await take()
    await create(locate(task.output))
    await call(`/v1/tasks/${task.id}/result`, RESULT)
    expect((await failure).message).toContain(expected)
  })

  it('does not read a state through a link, which would hand the linked file to the trainer', async () => {
    await writeFile(harness.data, 'token')
    const failure = catchFailure(harness.train())
    const task = await take()
    await symlink(harness.data, locate(task.outputState))
    await finish(task)
    expect((await failure).message).toContain('outputState is not a readable regular file')
  })

  it('does not write through links, and restores parameters that the trainer replaced', async () => {
    await writeFile(harness.data, 'untouched')
    const evaluated = harness.evaluate()
    const first = await take()
    const original = await readFile(locate(first.parameters))
    await rm(locate(first.parameters))
    for (const name of [first.parameters, `${first.parameters}.writing`])
      await symlink(harness.data, locate(name))
    await call(`/v1/tasks/${first.id}/result`, { samples: 0 })
    await evaluated
    const trained = harness.train()
    const second = await take()
    expect(await readFile(locate(second.parameters))).toEqual(original)
    expect(await readFile(harness.data, 'utf8')).toBe('untouched')
    await finish(second)
    await trained
  })
})

describe('restarts', () => {
  it("give the task a new ID and reject the old one's result", async () => {
    const trained = harness.train()
    const first = await take()
    const second = await take()
    expect((await finish(first, replace(floats('l.1.weight', [9])))).status).toBe(410)
    expect((await finish(second)).status).toBe(200)
    expect((await trained).tensors['l.1.weight']).toEqual([4])
  })

  it("fail the round after the third, counted across Tributary's own restart", async () => {
    const interrupted = catchFailure(harness.train())
    await take()
    const { id } = await take()
    await harness.interrupt()
    await interrupted
    await harness.listen()
    const failure = catchFailure(harness.train())
    // Progress is passed on once the task is open again.
    while (harness.progress.length === 0) await call(`/v1/tasks/${id}/progress`, { steps: 0, totalSteps: 1 })
    await take()
    take().catch(() => undefined)
    expect(await failure).toMatchObject({ reason: 'TrainerCrashed' })
  })

  it('skip the evaluation before round 1 if the trainer is already training', async () => {
    const interrupted = catchFailure(harness.train())
    const task = await take()
    await harness.interrupt()
    await interrupted
    await harness.listen()
    expect((await catchFailure(harness.evaluate({ round: 1 }))).message).toContain('already training')
    const trained = harness.train()
    let reply = await finish(task)
    while (reply.status === 503) reply = await finish(task)
    expect([reply.status, (await trained).samples]).toEqual([200, 8])
  })

  it('make the trainer repeat its result until Tributary knows whether the task is still wanted', async () => {
    const interrupted = catchFailure(harness.train())
    const task = await take()
    await harness.interrupt()
    await interrupted
    await harness.listen()
    expect((await finish(task)).status).toBe(503)
    harness.settings = { startTimeoutSeconds: 1 }
    await catchFailure(harness.evaluate())
    expect((await finish(task)).status).toBe(410)
  })
})

describe('a trainer that does not ask for its task', () => {
  it("fails the round within a share of the round's deadline", async () => {
    const container = {
      settings: '{"version":1}',
      round: 1,
      rounds: 1,
      epochs: 1,
      seed: 0,
      deadlineSeconds: 0.1,
    }
    expect(await catchFailure(harness.train({ container }))).toMatchObject({ reason: 'TrainerUnresponsive' })
  })

  it.each([
    ['a share of the deadline', '{"version":1}', 0.1],
    ['its own timeout', '{"version":1,"taskTimeoutSeconds":1,"countsLateUpdates":true}', 600],
  ])(
    'counts as hung in its own task after %s, also once that task is assigned again',
    async (_name, settings, deadlineSeconds) => {
      const container = { settings, round: 1, rounds: 1, epochs: 1, seed: 0, deadlineSeconds }
      const cancel = new AbortController()
      const canceled = catchFailure(
        harness.train(
          { container: { ...container, deadlineSeconds: 600, settings: '{"version":1}' } },
          cancel.signal,
        ),
      )
      await take()
      cancel.abort()
      await canceled
      for (let attempt = 1; attempt <= 2; attempt++) {
        const { reason, message } = await catchFailure(harness.train({ container }))
        expect([reason, message]).toEqual([
          'TrainerHung',
          expect.stringContaining('neither progress nor a result'),
        ])
      }
    },
  )

  it('counts as hung if it still has an earlier task, until it asks again', async () => {
    const cancel = new AbortController()
    const canceled = catchFailure(harness.train({}, cancel.signal))
    await take()
    cancel.abort()
    await canceled
    harness.settings = { startTimeoutSeconds: 1 }
    expect(await catchFailure(harness.evaluate())).toMatchObject({ reason: 'TrainerHung' })
    harness.settings = {}
    const evaluated = harness.evaluate()
    await call(`/v1/tasks/${(await take()).id}/result`, { samples: 0 })
    expect(await evaluated).toMatchObject({ samples: 0, metrics: {} })
  })
})
