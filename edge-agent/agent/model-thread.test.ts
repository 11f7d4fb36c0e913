import { expect, it } from 'vitest'

import { scalingModel } from '../testing/published.ts'
import { ModelThread } from './model-thread.ts'

it('answers a request that was still arriving when the next version took over', async () => {
  const thread = await ModelThread.load(new URL('./thread.ts', import.meta.url), scalingModel(2))
  const arrival = Promise.withResolvers<undefined>()
  const answering = thread.inUse(async () => {
    await arrival.promise
    const input = { name: 'x', type: 'float32', shape: [1, 3], data: Float32Array.of(1, 1, 1) } as const
    return await thread.run([input], [])
  })
  const retiring = thread.retire()
  arrival.resolve(undefined)
  expect((await answering)[0]?.data).toEqual(Float32Array.of(2, 2, 2))
  await retiring
  expect(thread.alive).toBe(false)
})
