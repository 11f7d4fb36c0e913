import { describe, expect, it } from 'vitest'
import { Told } from './told.ts'

const MODEL = { uid: 'model' }

function state(node: string, value = 0): { node: string; value: number } {
  return { node, value }
}

describe('what the operator is told of many nodes', () => {
  it.each([
    { name: 'nothing new', next: [state('a'), state('b')], changed: [], gone: [] },
    { name: 'a node that changed', next: [state('a'), state('b', 1)], changed: ['b'], gone: [] },
    { name: 'a node that came', next: [state('a'), state('b'), state('c')], changed: ['c'], gone: [] },
    { name: 'a node that went', next: [state('b')], changed: [], gone: ['a'] },
    { name: 'all of that', next: [state('b', 1), state('c')], changed: ['b', 'c'], gone: ['a'] },
    { name: 'the end of all', next: [], changed: [], gone: ['a', 'b'] },
  ])('is $name', ({ next, changed, gone }) => {
    const told = new Told('hub')
    const first = told.since(MODEL, '', { states: [state('a'), state('b')] })
    expect(first).toMatchObject({ whole: true, changed: [state('a'), state('b')], gone: [] })
    const second = told.since(MODEL, first.version, { states: next })
    expect(second.whole).toBe(false)
    expect(second.changed.map(({ node }) => node)).toEqual(changed)
    expect(second.gone).toEqual(gone)
  })

  it('is a node whose state has lost a field, as when a hold ends', () => {
    const told = new Told('hub')
    const first = told.since(MODEL, '', { states: [{ ...state('a'), heldSinceUnixMs: 1 }] })
    expect(told.since(MODEL, first.version, { states: [state('a')] }).changed).toEqual([state('a')])
  })

  it.each([
    { name: 'an answer was lost', known: (first: string) => first },
    { name: 'the operator has started anew', known: () => '' },
    {
      name: 'the hub has started anew',
      known: () => new Told('earlier').since(MODEL, '', { states: [] }).version,
    },
  ])('is everything when $name', ({ known }) => {
    const told = new Told('hub')
    const first = told.since(MODEL, '', { states: [state('a')] })
    told.since(MODEL, first.version, { states: [state('a', 1)] })
    const next = told.since(MODEL, known(first.version), { states: [state('a', 1)] })
    expect(next).toMatchObject({ whole: true, changed: [state('a', 1)] })
  })

  it('names the nodes of an attempt once', () => {
    const told = new Told('hub')
    const [asked, others] = [['a'], ['b']]
    const first = told.since(MODEL, '', { states: [], asked })
    expect(first.asked).toEqual(['a'])
    const second = told.since(MODEL, first.version, { states: [], asked })
    expect(second.asked).toEqual([])
    expect(told.since(MODEL, second.version, { states: [], asked: others }).asked).toEqual(['b'])
  })

  it('is apart for each model', () => {
    const told = new Told('hub')
    const { version } = told.since(MODEL, '', { states: [state('a')] })
    expect(told.since({ uid: 'other' }, version, { states: [state('a')] }).whole).toBe(true)
    expect(told.since(MODEL, version, { states: [state('a')] }).changed).toEqual([])
  })
})
