import { describe, expect, it, vi } from 'vitest'
import { Authenticator } from './identity.ts'
import type { ReviewedIdentity } from './identity.ts'

const podIdentity: ReviewedIdentity = {
  username: 'system:serviceaccount:city:default',
  namespace: 'city',
  serviceAccount: 'default',
  podName: 'pod-a',
  podUid: 'uid-a',
  nodeName: 'a',
}

function setUp(answers: Record<string, ReviewedIdentity | undefined | Error>): {
  identities: Authenticator
  asked: string[]
  clock: { nowMs: number }
} {
  const asked: string[] = []
  const clock = { nowMs: 0 }
  const review = async (token: string): Promise<ReviewedIdentity | undefined> => {
    asked.push(token)
    const answer = answers[token]
    return answer instanceof Error ? Promise.reject(answer) : Promise.resolve(answer)
  }
  return { identities: new Authenticator(review, { now: () => clock.nowMs }), asked, clock }
}

describe('Authenticator', () => {
  it('caches a valid token for one minute', async () => {
    const { identities, asked, clock } = setUp({ good: podIdentity })
    await identities.identify('Bearer good')
    clock.nowMs = 59_999
    expect(await identities.identify('Bearer good')).toEqual(podIdentity)
    expect(asked).toHaveLength(1)
    clock.nowMs = 60_000
    await identities.identify('Bearer good')
    expect(asked).toHaveLength(2)
  })

  it('shares one review between concurrent calls', async () => {
    const { identities, asked } = setUp({ good: podIdentity })
    await Promise.all(Array.from({ length: 50 }, async () => identities.identify('Bearer good')))
    expect(asked).toHaveLength(1)
  })

  it('caches an invalid token for ten seconds', async () => {
    const { identities, asked, clock } = setUp({})
    const attempt = async (): Promise<unknown> =>
      identities.identify('Bearer bad').catch((error: unknown) => error)
    expect(await attempt()).toMatchObject({ kind: 'unauthenticated', reason: 'TokenInvalid' })
    await attempt()
    expect(asked).toHaveLength(1)
    clock.nowMs = 10_000
    await attempt()
    expect(asked).toHaveLength(2)
  })

  it('reports "unavailable" when a review fails, and does not cache the failure', async () => {
    const { identities, asked } = setUp({ good: new Error('API server is down') })
    for (let turn = 1; turn <= 2; turn++) {
      const attempt = identities.identify('Bearer good')
      await expect(attempt).rejects.toMatchObject({
        kind: 'unavailable',
        message: expect.stringContaining('API server is down') as string,
      })
      expect(asked).toHaveLength(turn)
    }
  })

  it('keeps valid tokens cached during a flood of invalid ones', async () => {
    const { identities, asked } = setUp({ good: podIdentity })
    await identities.identify('Bearer good')
    for (let i = 0; i < 21_000; i++) await identities.identify(`Bearer bad${i}`).catch(() => undefined)
    asked.length = 0
    expect(await identities.identify('Bearer good')).toEqual(podIdentity)
    expect(asked).toEqual([])
  })

  it('limits concurrent reviews and reports "unavailable" when the queue is full', async () => {
    const answers: ((identity: ReviewedIdentity) => void)[] = []
    const review = async (): Promise<ReviewedIdentity> => new Promise((resolve) => answers.push(resolve))
    const limits = { running: 2, waiting: 1, waitMs: 60_000 }
    const identities = new Authenticator(review, { now: () => 0 }, limits)
    const [a, b, c] = ['a', 'b', 'c'].map(async (token) => identities.identify(`Bearer ${token}`))
    await expect(identities.identify('Bearer d')).rejects.toMatchObject({
      kind: 'unavailable',
      message: expect.stringContaining('too many') as string,
    })
    expect(answers).toHaveLength(2)
    answers[0]?.(podIdentity)
    expect(await a).toEqual(podIdentity)
    await vi.waitFor(() => expect(answers).toHaveLength(3))
    answers[1]?.(podIdentity)
    answers[2]?.(podIdentity)
    expect(await Promise.all([b, c])).toEqual([podIdentity, podIdentity])
  })

  it('reports "unavailable" after a queue timeout, without leaking a slot', async () => {
    const answers: ((identity: ReviewedIdentity) => void)[] = []
    const review = async (): Promise<ReviewedIdentity> => new Promise((resolve) => answers.push(resolve))
    const identities = new Authenticator(review, { now: () => 0 }, { running: 1, waiting: 9, waitMs: 1 })
    const first = identities.identify('Bearer a')
    await expect(identities.identify('Bearer b')).rejects.toMatchObject({ kind: 'unavailable' })
    answers[0]?.(podIdentity)
    await first
    const third = identities.identify('Bearer c')
    await vi.waitFor(() => expect(answers).toHaveLength(2))
    answers[1]?.(podIdentity)
    expect(await third).toEqual(podIdentity)
  })

  it.each([
    { name: 'nothing', header: undefined },
    { name: 'another scheme', header: 'Basic Zm9v' },
    { name: 'an empty token', header: 'Bearer ' },
    { name: 'a token with a line break', header: 'Bearer a\nb' },
    { name: 'a token of 20 KiB', header: `Bearer ${'x'.repeat(20 * 1024)}` },
  ])('rejects a malformed authorization header without a token review ($name)', async ({ header }) => {
    const { identities, asked } = setUp({})
    await expect(identities.identify(header)).rejects.toMatchObject({ reason: 'TokenMissing' })
    expect(asked).toEqual([])
  })
})
