import { HoldoutSplit } from '#federation/wire/generated/tributary.ts'
import { afterEach, describe, expect, it, vi } from 'vitest'

import type { EvaluateJob } from '../jobs.ts'
import { TrainerThread } from './trainer-thread.ts'

const job: EvaluateJob = {
  kind: 'evaluate',
  graphs: { manifest: '/none', trainingStep: '/none', evaluation: '/none' },
  parameters: '/none',
  holdoutFraction: 0.2,
  holdoutSplit: HoldoutSplit.TAIL,
  campaignSeed: 1,
  state: {},
}
const never = new AbortController().signal

let trainer: TrainerThread
afterEach(async () => {
  await trainer.close()
})

function toDataUrl(script: string): URL {
  return new URL(`data:text/javascript,${encodeURIComponent(script)}`)
}

function createThread(script: string): TrainerThread {
  trainer = new TrainerThread(toDataUrl(script), { role: 'trainer', dataset: '{}', dataFolder: '/data' })
  return trainer
}

const LISTEN = "import { parentPort } from 'node:worker_threads'; parentPort.on('message', (m) => {"

describe('TrainerThread', () => {
  it.each([
    { name: 'ends', script: `${LISTEN} process.exit(7) })`, want: 'code 7' },
    { name: 'throws', script: `${LISTEN} throw new TypeError('a cell') })`, want: 'TypeError at' },
  ])('reports TrainerCrashed if the thread $name without replying', async ({ script, want }) => {
    const result = createThread(script).evaluate(job, never)
    await expect(result).rejects.not.toThrow('a cell')
    await expect(result).rejects.toMatchObject({
      reason: 'TrainerCrashed',
      message: expect.stringContaining(want) as string,
    })
  })

  it('passes data set reports to onRead', async () => {
    const messages = "[{ kind: 'read', data: { rows: 7 } }, { id: m.id, kind: 'cancelled' }]"
    const onRead = vi.fn()
    trainer = new TrainerThread(
      toDataUrl(`${LISTEN} ${messages}.forEach((r) => parentPort.postMessage(r)) })`),
      {},
      { onRead },
    )
    await expect(trainer.evaluate(job, never)).rejects.toThrow('unexpected reply "cancelled"')
    expect(onRead.mock.calls).toEqual([[{ rows: 7 }]])
  })

  it('restarts a crashed thread for the next job', async () => {
    const thread = createThread(`${LISTEN} process.exit(1) })`)
    await expect(thread.evaluate(job, never)).rejects.toMatchObject({ reason: 'TrainerCrashed' })
    await expect(thread.evaluate(job, never)).rejects.toMatchObject({ reason: 'TrainerCrashed' })
  })

  it('preserves a known failure reason and maps an unknown one to InternalError', async () => {
    const reply = (reason: string) =>
      `${LISTEN} parentPort.postMessage({ id: m.id, kind: 'failed', reason: '${reason}', message: 'why' }) })`
    await expect(createThread(reply('GraphsUnusable')).evaluate(job, never)).rejects.toMatchObject({
      reason: 'GraphsUnusable',
    })
    await trainer.close()
    await expect(createThread(reply('toString')).evaluate(job, never)).rejects.toMatchObject({
      reason: 'InternalError',
    })
  })

  it("cancels the job on abort and rejects with the signal's reason", async () => {
    const controller = new AbortController()
    const script = `${LISTEN} if (m.kind === 'cancel') parentPort.postMessage({ id: m.id, kind: 'cancelled' }) })`
    const result = createThread(script).evaluate(job, controller.signal)
    controller.abort(new Error('a newer round'))
    await expect(result).rejects.toThrow('a newer round')
  })
})
