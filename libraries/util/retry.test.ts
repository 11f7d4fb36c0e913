import { expect, it } from 'vitest'
import { retry, retryIf } from './retry.ts'

function failWith(...errors: Error[]): () => Promise<string> {
  return async () => {
    const error = errors.shift()
    if (error) throw error
    return 'done'
  }
}

const LOST = new RangeError('lost')
const LOST_AGAIN = new RangeError('lost again')
const FATAL = new Error('fatal')
const isLost = (error: unknown): boolean => error instanceof RangeError

it('retry reports each failure with the number of its attempt', async () => {
  const failures: unknown[] = []
  const result = await retry(failWith(LOST, FATAL), (error, attempt) => {
    failures.push(error, attempt)
  })
  expect([result, failures]).toEqual(['done', [LOST, 1, FATAL, 2]])
})

it('retryIf stops at success, at the last attempt and at a lasting error', async () => {
  await expect(retryIf(isLost, 2, failWith(LOST))).resolves.toBe('done')
  await expect(retryIf(isLost, 2, failWith(LOST, LOST_AGAIN))).rejects.toBe(LOST_AGAIN)
  await expect(retryIf(isLost, 2, failWith(FATAL))).rejects.toBe(FATAL)
})
