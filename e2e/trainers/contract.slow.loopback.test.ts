// The same contract for trainers in two languages, as real processes against the pod's engine.
import { execFileSync } from 'node:child_process'
import { constants, type FileHandle, open, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'

import { ensureClientsPython } from '../clients/python.ts'
import { floats, TrainerHarness } from './harness.ts'

const locate = (path: string): string => fileURLToPath(new URL(path, import.meta.url))
const TYPESCRIPT = locate('../../examples/typescript-trainer/main.ts')

const TRAINERS = [
  { language: 'TypeScript', getProgram: async () => Promise.resolve(process.execPath), script: TYPESCRIPT },
  { language: 'Python', getProgram: ensureClientsPython, script: locate('linear.py') },
]

/** Two epochs at a rate of 0.1 move each weight by 19 % of its distance to the label. */
const ROWS = '1,0,2\n0,1,-4\n'
const WAIT = { timeout: 30_000 }

it('the TypeScript trainer has fewer than 60 lines', async () => {
  expect((await readFile(TYPESCRIPT, 'utf8')).trimEnd().split('\n').length).toBeLessThan(60)
})

describe.each(TRAINERS)('a trainer in $language', ({ getProgram, script }) => {
  let harness: TrainerHarness
  let start: () => () => Promise<void>

  beforeEach(async () => {
    harness = await TrainerHarness.start([floats('weight', [0, 0])], {
      metrics: ['loss', 'updates'].map((name) => ({ name, as: name })),
      training: { batchSize: 1, optimizer: { type: 'SGD' } },
    })
    await writeFile(harness.data, ROWS)
    const program = await getProgram()
    start = () => harness.spawn(program, [script])
  })

  afterEach(async () => await harness[Symbol.asyncDispose]())

  /** The trainer then blocks in the task until the test writes the data. */
  async function holdInTask(): Promise<void> {
    await rm(harness.data)
    execFileSync('mkfifo', [harness.data])
  }

  async function waitUntilTaken(restarts = 0): Promise<void> {
    await vi.waitFor(async () => {
      expect(
        (await readdir(harness.folder)).filter((name) => name.endsWith(`-${restarts}.taken`)),
      ).toHaveLength(1)
    }, WAIT)
  }

  /**
   * Returns the pipe's writing end once the trainer reads its data. The marker cannot show that the trainer has the
   * task, because it is written before the task is sent. Without a reader, a non-blocking open fails.
   */
  async function waitUntilReading(): Promise<FileHandle> {
    return await vi.waitFor(
      async () => await open(harness.data, constants.O_WRONLY | constants.O_NONBLOCK),
      WAIT,
    )
  }

  it('evaluates, trains with the learning rate and epochs of the task, and continues from the new model', async () => {
    start()
    expect(await harness.evaluate()).toMatchObject({ samples: 2, metrics: { loss: 10, updates: 0 } })
    const first = await harness.train()
    expect(first).toMatchObject({
      samples: 2,
      steps: 4,
      tensors: { weight: [expect.closeTo(0.38, 5), expect.closeTo(-0.76, 5)] },
    })
    expect(first.loss).toBeCloseTo(10 * 0.81 ** 2, 4)
    expect((await harness.train()).loss).toBeCloseTo(10 * 0.81 ** 4, 4)
  })

  it('gets its state back only from accepted updates, also after both sides restart', async () => {
    const kill = start()
    await harness.train()
    await harness.trainOnly()
    await Promise.all([kill(), harness.interrupt()])
    await harness.listen()
    start()
    expect((await harness.evaluate()).metrics['updates']).toBe(1)
    await harness.train()
    expect((await harness.evaluate()).metrics['updates']).toBe(2)
  })

  it('waits for the socket', async () => {
    start()
    await harness.evaluate()
    await harness.interrupt()
    await rm(join(harness.folder, 'socket'), { force: true })
    await harness.listen()
    expect(await harness.train()).toMatchObject({ samples: 2 })
  })

  it('gets the task again if it is killed in it', async () => {
    await holdInTask()
    const kill = start()
    const trained = harness.train()
    await waitUntilTaken()
    await kill()
    start()
    await waitUntilTaken(1)
    await writeFile(harness.data, ROWS)
    expect((await trained).tensors['weight']?.[0]).toBeCloseTo(0.38, 5)
  })

  it("keeps its work if Tributary's process restarts during the task", async () => {
    await holdInTask()
    start()
    const interrupted = expect(harness.train()).rejects.toThrow()
    await using pipe = await waitUntilReading()
    await harness.interrupt()
    await interrupted
    // The pipe delivers the data only once, so a repeated task would never end.
    await pipe.writeFile(ROWS)
    await pipe.close()
    await harness.listen()
    expect((await harness.train()).tensors['weight']?.[0]).toBeCloseTo(0.38, 5)
  })

  it('moves on from a task that is over', async () => {
    await holdInTask()
    start()
    const cancel = new AbortController()
    const canceled = expect(harness.trainOnly({}, cancel.signal)).rejects.toThrow()
    await waitUntilTaken()
    cancel.abort()
    await canceled
    await writeFile(harness.data, ROWS)
    await rm(harness.data)
    await writeFile(harness.data, ROWS)
    expect(await harness.evaluate()).toMatchObject({ metrics: { loss: 10 } })
  })

  it('reports unreadable data by its code, and takes the next task', async () => {
    await rm(harness.data)
    start()
    await expect(harness.train()).rejects.toMatchObject({
      reason: 'TrainerFailed',
      message: expect.stringContaining('DataUnreadable') as string,
    })
    await writeFile(harness.data, ROWS)
    expect(await harness.train()).toMatchObject({ samples: 2 })
  })

  it('fails the round if training diverges', async () => {
    await writeFile(harness.data, '1e30,1e30,1e30\n1e30,1e30,1\n')
    start()
    await expect(harness.train()).rejects.toMatchObject({ reason: 'TrainingDiverged' })
  })
})
