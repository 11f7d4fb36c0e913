import { expect, it } from 'vitest'
import { StateChanges } from '#federation/wire/generated/tributary.ts'
import { StateCache } from './state-cache.ts'

it('sends a single follow-up request for all callers that arrive during a running request', async () => {
  const requests: PromiseWithResolvers<StateChanges>[] = []
  const states = new StateCache(() => {
    const request = Promise.withResolvers<StateChanges>()
    requests.push(request)
    return request.promise
  })
  const response = (parameterCount: number): StateChanges =>
    StateChanges.fromPartial({ version: 'x', whole: true, model: { parameterCount } })
  const first = states.model('a')
  await Promise.resolve()
  const second = states.model('a')
  const third = states.model('a')
  expect(requests).toHaveLength(1)
  requests[0]?.resolve(response(1))
  expect((await first).parameterCount).toBe(1)
  await expect.poll(() => requests.length).toBe(2)
  requests[1]?.resolve(response(2))
  expect((await Promise.all([second, third])).map(({ parameterCount }) => parameterCount)).toEqual([2, 2])
  expect(requests).toHaveLength(2)
})

it('continues with the next request after one fails', async () => {
  let calls = 0
  const states = new StateCache(() => {
    calls += 1
    if (calls === 1) return Promise.reject(new Error('timed out'))
    return Promise.resolve(StateChanges.fromPartial({ version: 'x', whole: true, model: { uid: 'a' } }))
  })
  await expect(states.model('a')).rejects.toThrow('timed out')
  expect(await states.model('a')).toMatchObject({ uid: 'a' })
})
