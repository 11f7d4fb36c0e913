import { describe, expect, it } from 'vitest'
import {
  intersectTraces,
  EMPTY_TRACE,
  getFamily,
  formatPlan,
  generatePlans,
  samplePlans,
  shuffle,
} from './plan.ts'
import { confine, parsePath, Tracker } from './tracker.ts'
import { findFirstDifference } from './state.ts'
import { applyMask } from './mask.ts'

const lane = { name: 'lane-a0', nodes: ['edge-1-lane-a0', 'edge-2-lane-a0'] }
const request = (method: string, path: string, body: object = {}) => ({
  method,
  path,
  body: Buffer.from(JSON.stringify(body)),
})

describe('fault plans', () => {
  const trace = {
    writes: ['POST pods/edge-1 #1'],
    events: ['ADDED Pod edge-1 #1'],
    reads: ['GET pods #1', 'GET federatedrounds/digits #1'],
    calls: ['applyModel #1', 'getModel #1', 'getModel #5'],
  }
  const descriptions = generatePlans('campaign', trace).map(
    (plan) => `${getFamily(plan)} ${formatPlan(plan)}`,
  )

  it('targets each recorded operation with every applicable fault', () => {
    expect(descriptions.filter((line) => line.includes('POST pods'))).toHaveLength(11)
    expect(descriptions.filter((line) => line.startsWith('watch'))).toHaveLength(3)
    expect(descriptions).toContain('staleRead campaign: crashAfter at POST pods/edge-1 #1, then older pods')
    expect(descriptions).toContain('staleRead campaign: absent at GET federatedrounds/digits #1')
    expect(descriptions).toContain('crash campaign: crashBefore at applyModel #1')
  })

  it('skips list requests and most repeated hub calls', () => {
    expect(descriptions.filter((line) => line.includes('GET pods #'))).toEqual([])
    expect(descriptions.filter((line) => line.includes('getModel'))).toEqual([
      'hub campaign: refuse at getModel #1',
    ])
  })

  it('targets only operations that occur in both golden runs', () => {
    const other = { ...EMPTY_TRACE, writes: ['POST pods/edge-2 #1', 'POST pods/edge-1 #1'] }
    expect(intersectTraces(trace, other)).toEqual({ ...EMPTY_TRACE, writes: ['POST pods/edge-1 #1'] })
  })

  it('draws a reproducible sample that covers the fault families evenly', () => {
    const all = generatePlans('campaign', trace)
    const chosen = samplePlans(all, 5, 7)
    expect(new Set(chosen.map(getFamily)).size).toBe(5)
    expect(samplePlans(all, 5, 7)).toEqual(chosen)
    expect(samplePlans(all, 5, 8)).not.toEqual(chosen)
    expect(samplePlans(all, 1000, 7)).toHaveLength(all.length)
  })

  it('shuffles plans without losing any', () => {
    expect(shuffle([1, 2, 3, 4, 5], 3).sort()).toEqual([1, 2, 3, 4, 5])
  })
})

describe('request tracking', () => {
  it('identifies a request by resource, object and occurrence, and a pod by its node', () => {
    const tracker = new Tracker(lane)
    const pods = '/api/v1/namespaces/plan-a1/pods'
    const pod = { metadata: { name: 'digits-0123456789ab' }, spec: { on: 'edge-2-lane-a0' } }
    expect(tracker.request(request('POST', pods, pod))).toBe('POST pods/edge-2 #1')
    expect(tracker.request(request('DELETE', `${pods}/digits-0123456789ab`))).toBe('DELETE pods/edge-2 #1')
    expect(tracker.request(request('DELETE', `${pods}/digits-0123456789ab`))).toBe('DELETE pods/edge-2 #2')
    const status = '/apis/tributary.dev/v1alpha1/namespaces/plan-a1/federatedrounds/digits/status?force=true'
    expect(tracker.request(request('PATCH', status))).toBe('PATCH federatedrounds/digits/status #1')
  })

  it('parses cluster-scoped paths', () => {
    expect(parsePath('/apis/g/v1/things?limit=5')).toEqual({ resource: 'things', name: '', subresource: '' })
    expect(parsePath('/api/v1/nodes/edge-1')).toEqual({ resource: 'nodes', name: 'edge-1', subresource: '' })
  })

  it('confines requests to the namespace and nodes of a plan', () => {
    const inside = confine({ namespace: 'plan-a1', lane: 'lane-a0' })
    expect(inside('/apis/tributary.dev/v1alpha1/federatedrounds?watch=true')).toBe(
      '/apis/tributary.dev/v1alpha1/namespaces/plan-a1/federatedrounds?watch=true',
    )
    expect(inside('/api/v1/nodes?watch=true')).toContain(
      '&labelSelector=faults.tributary.dev%2Flane%3Dlane-a0',
    )
    expect(inside('/api/v1/namespaces/x/pods')).toBe('/api/v1/namespaces/x/pods')
  })
})

describe('state comparison', () => {
  it('reports the first field that differs', () => {
    expect(findFirstDifference({ a: { b: 1 } }, { a: { b: 1 } })).toBeUndefined()
    expect(findFirstDifference({ a: [1, { b: 2 }] }, { a: [1, { b: 3 }] })).toBe('a.1.b: expected 2, found 3')
    expect(findFirstDifference({ a: 1 }, {})).toBe('a: expected 1, found nothing')
    expect(findFirstDifference({}, { a: {} })).toBe('a: expected nothing, found {}')
  })

  it('masks values that vary between runs', () => {
    const text =
      'plan-a1 edge-1-lane-a0 2026-01-01T00:00:00Z digits-0123456789ab 01234567-89ab-cdef-0123-456789abcdef'
    expect(applyMask(text, { namespace: 'plan-a1', lane: 'lane-a0' })).toBe(
      '<namespace> edge-1 <time> digits-<hash> <uid>',
    )
    expect(applyMask('{"createdUnixMs":17}', { namespace: 'a1', lane: 'a0' })).toBe('{"createdUnixMs":0}')
  })
})
