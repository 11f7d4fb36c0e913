import { describe, expect, it } from 'vitest'
import { StateDiffer } from './state-differ.ts'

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
    const differ = new StateDiffer('hub')
    const first = differ.diff(MODEL, '', { states: [state('a'), state('b')] })
    expect(first).toMatchObject({ whole: true, changed: [state('a'), state('b')], gone: [] })
    const second = differ.diff(MODEL, first.version, { states: next })
    expect(second.whole).toBe(false)
    expect(second.changed.map(({ node }) => node)).toEqual(changed)
    expect(second.gone).toEqual(gone)
  })

  it('reports a node as changed when a field is removed from its state', () => {
    const differ = new StateDiffer('hub')
    const first = differ.diff(MODEL, '', { states: [{ ...state('a'), heldSinceUnixMs: 1 }] })
    expect(differ.diff(MODEL, first.version, { states: [state('a')] }).changed).toEqual([state('a')])
  })

  it.each([
    { name: 'a response was lost', known: (first: string) => first },
    { name: 'the operator restarted', known: () => '' },
    {
      name: 'the hub restarted',
      known: () => new StateDiffer('earlier').diff(MODEL, '', { states: [] }).version,
    },
  ])('returns all nodes instead of a diff ($name)', ({ known }) => {
    const differ = new StateDiffer('hub')
    const first = differ.diff(MODEL, '', { states: [state('a')] })
    differ.diff(MODEL, first.version, { states: [state('a', 1)] })
    const next = differ.diff(MODEL, known(first.version), { states: [state('a', 1)] })
    expect(next).toMatchObject({ whole: true, changed: [state('a', 1)] })
  })

  it("includes an attempt's node list only in the first response", () => {
    const differ = new StateDiffer('hub')
    const asked = ['a']
    const others = ['b']
    const first = differ.diff(MODEL, '', { states: [], asked })
    expect(first.asked).toEqual(['a'])
    const second = differ.diff(MODEL, first.version, { states: [], asked })
    expect(second.asked).toEqual([])
    expect(differ.diff(MODEL, second.version, { states: [], asked: others }).asked).toEqual(['b'])
  })

  it('tracks each model separately', () => {
    const differ = new StateDiffer('hub')
    const { version } = differ.diff(MODEL, '', { states: [state('a')] })
    expect(differ.diff({ uid: 'other' }, version, { states: [state('a')] }).whole).toBe(true)
    expect(differ.diff(MODEL, version, { states: [state('a')] }).changed).toEqual([])
  })
})
