import { describe, expect, it } from 'vitest'
import { Told } from './told.ts'

const MODEL = { uid: 'model' }

function state(node: string, value = 0): { node: string; value: number } {
  return { node, value }
}

describe('StateDiffer', () => {
  it.each([
    { name: 'no changes', next: [state('a'), state('b')], changed: [], gone: [] },
    { name: 'a changed node', next: [state('a'), state('b', 1)], changed: ['b'], gone: [] },
    { name: 'an added node', next: [state('a'), state('b'), state('c')], changed: ['c'], gone: [] },
    { name: 'a removed node', next: [state('b')], changed: [], gone: ['a'] },
    {
      name: 'changed, added and removed nodes together',
      next: [state('b', 1), state('c')],
      changed: ['b', 'c'],
      gone: ['a'],
    },
    { name: 'the removal of all nodes', next: [], changed: [], gone: ['a', 'b'] },
  ])('reports $name', ({ next, changed, gone }) => {
    const told = new Told('hub')
    const first = told.since(MODEL, '', { states: [state('a'), state('b')] })
    expect(first).toMatchObject({ whole: true, changed: [state('a'), state('b')], gone: [] })
    const second = told.since(MODEL, first.version, { states: next })
    expect(second.whole).toBe(false)
    expect(second.changed.map(({ node }) => node)).toEqual(changed)
    expect(second.gone).toEqual(gone)
  })

  it('reports a node whose state lost a field, as when a hold ends', () => {
    const told = new Told('hub')
    const first = told.since(MODEL, '', { states: [{ ...state('a'), heldSinceUnixMs: 1 }] })
    expect(told.since(MODEL, first.version, { states: [state('a')] }).changed).toEqual([state('a')])
  })

  it.each([
    { name: 'a response was lost', known: (first: string) => first },
    { name: 'the operator restarted', known: () => '' },
    {
      name: 'the hub restarted',
      known: () => new Told('earlier').since(MODEL, '', { states: [] }).version,
    },
  ])('returns all nodes when $name', ({ known }) => {
    const told = new Told('hub')
    const first = told.since(MODEL, '', { states: [state('a')] })
    told.since(MODEL, first.version, { states: [state('a', 1)] })
    const next = told.since(MODEL, known(first.version), { states: [state('a', 1)] })
    expect(next).toMatchObject({ whole: true, changed: [state('a', 1)] })
  })

  it('returns the nodes of an attempt only once', () => {
    const told = new Told('hub')
    const [asked, others] = [['a'], ['b']]
    const first = told.since(MODEL, '', { states: [], asked })
    expect(first.asked).toEqual(['a'])
    const second = told.since(MODEL, first.version, { states: [], asked })
    expect(second.asked).toEqual([])
    expect(told.since(MODEL, second.version, { states: [], asked: others }).asked).toEqual(['b'])
  })

  it('tracks each model separately', () => {
    const told = new Told('hub')
    const { version } = told.since(MODEL, '', { states: [state('a')] })
    expect(told.since({ uid: 'other' }, version, { states: [state('a')] }).whole).toBe(true)
    expect(told.since(MODEL, version, { states: [state('a')] }).changed).toEqual([])
  })
})
