import { expect, it } from 'vitest'
import { ContainerProcess } from './container-process.ts'

it('delays each restart more, and starts anew after a stable run', async () => {
  const runsMs = [1, 1, 1, 600_000, 1]
  const delays: (number | undefined)[] = []
  let nowMs = 0
  const now = (): number => nowMs
  const after = (_: number, callback: () => void) => {
    const timer = setImmediate(callback)
    return () => clearImmediate(timer)
  }
  const done = Promise.withResolvers<undefined>()
  const process = new ContainerProcess({
    name: 'agent',
    restartPolicy: 'OnFailure',
    graceMs: 0,
    clock: { now, monotonic: now, after },
    start: () => {
      const runMs = runsMs.shift()
      nowMs += runMs ?? 0
      return { exited: Promise.resolve({ exitCode: runMs ? 1 : 0, message: '' }), kill: () => undefined }
    },
    onChange: ({ state, delayMs }, isFinal) => {
      if (isFinal) done.resolve(undefined)
      else if (state !== 'running') delays.push(delayMs)
      return Promise.resolve()
    },
  })
  await done.promise.then(() => process.stop())
  expect(delays).toEqual([0, 10_000, 20_000, 0, 10_000])
})
