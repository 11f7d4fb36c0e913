import { describe, expect, it } from 'vitest'
import { sleepUnlessAborted } from '#util/sleep.ts'
import { toAcquiredLease, toReleasedLease, toRenewedLease } from './lease-record.ts'
import { LineSplitter } from './line-splitter.ts'
import { collectionPath, objectPath, withQuery } from './paths.ts'
import { configMaps, deployments, nodes } from './resources.ts'
import { ManualClock } from './testing/manual-clock.ts'
import { toKey, parseKey } from './types.ts'

describe('LineSplitter', () => {
  const splitLines = (chunks: string[], limit = 100): string[] => {
    const splitter = new LineSplitter(limit)
    for (const chunk of chunks) splitter.push(Buffer.from(chunk))
    const lines: string[] = []
    for (let line = splitter.shift(); line; line = splitter.shift()) lines.push(line.toString())
    return lines
  }

  it.each([
    { name: 'splits several lines in one chunk', chunks: ['a\nb\n'], want: ['a', 'b'] },
    { name: 'joins a line that spans several chunks', chunks: ['a', 'b', 'c\n'], want: ['abc'] },
    { name: 'handles a newline in its own chunk', chunks: ['a', '\n', 'b\n'], want: ['a', 'b'] },
    { name: 'holds back an incomplete line', chunks: ['a\nb'], want: ['a'] },
    { name: 'skips empty lines', chunks: ['\n\na\n'], want: ['a'] },
    {
      name: 'accepts a line exactly at the limit',
      chunks: [`${'x'.repeat(100)}\ny\n`],
      want: ['x'.repeat(100), 'y'],
    },
  ])('$name', ({ chunks, want }) => {
    expect(splitLines(chunks)).toEqual(want)
  })

  it.each([
    { name: 'in one chunk', chunks: [`${'x'.repeat(101)}\n`] },
    { name: 'across chunks, before the newline arrives', chunks: ['x'.repeat(60), 'x'.repeat(60)] },
  ])('rejects a line that exceeds the limit: $name', ({ chunks }) => {
    expect(() => splitLines(chunks)).toThrow(/longer than 100 bytes/)
  })

  it('keeps multi-byte characters intact across chunks', () => {
    const bytes = Buffer.from('grün\n')
    const splitter = new LineSplitter(100)
    for (const byte of bytes) splitter.push(Buffer.from([byte]))
    expect(splitter.shift()?.toString()).toBe('grün')
  })
})

describe('API paths', () => {
  it('builds a path from the API group, namespace and name', () => {
    expect(collectionPath(configMaps, 'n')).toBe('/api/v1/namespaces/n/configmaps')
    expect(collectionPath(configMaps)).toBe('/api/v1/configmaps')
    expect(objectPath(nodes, { name: 'edge-1.local' })).toBe('/api/v1/nodes/edge-1.local')
    expect(objectPath(deployments, { namespace: 'n', name: 'd' }, 'status')).toBe(
      '/apis/apps/v1/namespaces/n/deployments/d/status',
    )
  })

  it('rejects a missing or unexpected namespace', () => {
    expect(() => objectPath(configMaps, { name: 'a' })).toThrow('ConfigMap "a": namespace is missing')
    expect(() => collectionPath(nodes, 'n')).toThrow('Node is cluster-scoped')
  })

  it('encodes query parameters and omits empty ones', () => {
    const query = { labelSelector: 'a=b,c', limit: 5, watch: true, continue: undefined, fieldSelector: '' }
    expect(withQuery('/x', query)).toBe('/x?labelSelector=a%3Db%2Cc&limit=5&watch=true')
    expect(withQuery('/x', {})).toBe('/x')
  })
})

describe('object keys', () => {
  it.each([{ namespace: 'n', name: 'a' }, { name: 'a' }])(
    'round-trips a reference through its key',
    (ref) => {
      expect(parseKey(toKey(ref))).toEqual(ref)
    },
  )
})

describe('lease records', () => {
  const ref = { namespace: 'n', name: 'l' }
  const claim = { identity: 'me', nowMs: 0, durationMs: 15_000 }

  it('increments leaseTransitions for a new holder and keeps the resourceVersion', () => {
    const theirs = toAcquiredLease(ref, undefined, { ...claim, identity: 'them' })
    theirs.metadata.resourceVersion = '7'
    const mine = toAcquiredLease(ref, theirs, claim)
    expect(mine.metadata.resourceVersion).toBe('7')
    expect(mine.spec).toMatchObject({ holderIdentity: 'me', leaseTransitions: 1 })
  })

  it('updates only renewTime on renewal, and clears the holder on release', () => {
    const lease = toAcquiredLease(ref, undefined, claim)
    expect(toRenewedLease(lease, { ...claim, nowMs: 1500 }).spec).toEqual({
      ...lease.spec,
      renewTime: '1970-01-01T00:00:01.500000Z',
    })
    expect(toReleasedLease(lease, 0).spec).toMatchObject({ holderIdentity: '', leaseTransitions: 0 })
  })
})

describe('sleep', () => {
  it('resolves early when the signal aborts, and leaves no timer', async () => {
    const clock = new ManualClock()
    const stopping = new AbortController()
    const sleeping = sleepUnlessAborted(1000, stopping.signal, clock)
    stopping.abort()
    await sleeping
    await sleepUnlessAborted(1000, stopping.signal, clock)
    expect(clock.timers).toBe(0)
  })
})
