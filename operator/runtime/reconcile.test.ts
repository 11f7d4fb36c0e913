import { describe, expect, it } from 'vitest'
import type { KubeClient } from '../kube/api.ts'
import type { EventDraft } from '../kube/events.ts'
import { reconcile } from './reconcile.ts'
import type { Reconciler } from './reconcile.ts'
import { federatedRounds } from './custom-resources.ts'

interface Work {
  name: string
  kind: 'alone' | 'independent' | 'optional'
  fails?: boolean
}

const SUBJECT = {
  namespace: 'city',
  name: 'digits',
  uid: 'uid',
  resourceVersion: '1',
  generation: 1,
  createdAt: 0,
  deleting: false,
  finalizers: [],
  status: undefined,
}

/** Runs one reconcile whose actions log their start and end. */
async function runReconcile(actions: Work[]) {
  const log: string[] = []
  const notes: string[] = []
  let running = 0
  let peak = 0
  const reconciler: Reconciler<object, object, Work> = {
    type: federatedRounds,
    observe: () => Promise.resolve({}),
    subject: () => SUBJECT,
    decide: () => ({ actions, requeueAfterMs: 15_000 }),
    transitions: () => [],
    isOptional: ({ kind }) => kind === 'optional',
    isIndependent: ({ kind }) => kind === 'independent',
    act: async ({ name, fails }) => {
      peak = Math.max(peak, ++running)
      log.push(`${name}…`)
      await new Promise((resolve) => setImmediate(resolve))
      running -= 1
      if (fails) throw new Error(`${name} was rejected`)
      log.push(name)
    },
  }
  const events = {
    record: (_: unknown, { note }: EventDraft) => notes.push(note),
    flush: () => Promise.resolve(),
  }
  const result = reconcile(reconciler, { client: {} as KubeClient, events }, 'city/digits')
  const error = await result.then(
    () => undefined,
    (reason: unknown) => String(reason),
  )
  return { log, notes, most: peak, error, again: error === undefined ? await result : undefined }
}

const many = (count: number, changes: Partial<Work> = {}): Work[] =>
  Array.from({ length: count }, (_, index) => ({ name: `pod-${index}`, kind: 'independent', ...changes }))

describe('reconcile', () => {
  it('runs independent actions concurrently and the others sequentially', async () => {
    const plan: Work = { name: 'plan', kind: 'alone' }
    const { log } = await runReconcile([...many(2), plan, { name: 'b', kind: 'independent' }])
    expect(log).toEqual(['pod-0…', 'pod-1…', 'pod-0', 'pod-1', 'plan…', 'plan', 'b…', 'b'])
  })

  it('runs at most 16 actions concurrently', async () => {
    const { most: peak, again } = await runReconcile(many(100))
    expect(peak).toBe(16)
    expect(again).toEqual({ requeueAfterMs: 15_000 })
  })

  it('runs the remaining actions after an optional one fails, then records an event and throws', async () => {
    const { log, notes, error } = await runReconcile([
      ...many(1, { fails: true }),
      { name: 'b', kind: 'independent' },
      { name: 'c', kind: 'optional', fails: true },
      { name: 'd', kind: 'alone' },
    ])
    expect(log).toEqual(['pod-0…', 'b…', 'b', 'c…', 'd…', 'd'])
    expect(notes).toEqual(['pod-0 was rejected', 'c was rejected'])
    expect(error).toBe('Error: pod-0 was rejected')
  })

  it('stops when a required action fails', async () => {
    const { log, error } = await runReconcile([{ name: 'a', kind: 'alone', fails: true }, ...many(1)])
    expect(log).toEqual(['a…'])
    expect(error).toBe('Error: a was rejected')
  })

  it('requeues immediately when it reaches the action limit', async () => {
    const { log, again } = await runReconcile([...many(1000), { name: 'last', kind: 'alone' }])
    expect(log).toHaveLength(2 * (256 + 15))
    expect(log).not.toContain('last…')
    expect(again).toEqual({ requeueAfterMs: 0 })
  })

  it('does not count failed actions toward the action limit', async () => {
    const { log } = await runReconcile([...many(300, { fails: true }), { name: 'last', kind: 'independent' }])
    expect(log).toContain('last')
  })
})
