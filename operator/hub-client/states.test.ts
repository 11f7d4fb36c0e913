import { expect, it } from 'vitest'
import { StateChanges } from '#federation/wire/generated/tributary.ts'
import { States } from './states.ts'

it('shares one follow-up request among callers that arrive while a request is in flight', async () => {
  const asked: PromiseWithResolvers<StateChanges>[] = []
  const states = new States(() => {
    const question = Promise.withResolvers<StateChanges>()
    asked.push(question)
    return question.promise
  })
  const answer = (parameterCount: number): StateChanges =>
    StateChanges.fromPartial({ version: 'x', whole: true, model: { parameterCount } })
  const first = states.model('a')
  await Promise.resolve()
  const [second, third] = [states.model('a'), states.model('a')]
  expect(asked).toHaveLength(1)
  asked[0]?.resolve(answer(1))
  expect((await first).parameterCount).toBe(1)
  await expect.poll(() => asked.length).toBe(2)
  asked[1]?.resolve(answer(2))
  expect((await Promise.all([second, third])).map(({ parameterCount }) => parameterCount)).toEqual([2, 2])
  expect(asked).toHaveLength(2)
})

it('continues with the next request after one fails', async () => {
  let calls = 0
  const states = new States(() => {
    calls += 1
    if (calls === 1) return Promise.reject(new Error('timed out'))
    return Promise.resolve(StateChanges.fromPartial({ version: 'x', whole: true, model: { uid: 'a' } }))
  })
  await expect(states.model('a')).rejects.toThrow('timed out')
  expect(await states.model('a')).toMatchObject({ uid: 'a' })
})
