import { describe, expect, it } from 'vitest'
import { memoize, memoizeLast, memoizeText } from './memoize.ts'

describe('memoization', () => {
  it('computes once per object, even if the result is undefined', () => {
    const calls: string[] = []
    const getLength = memoize(({ name }: { name: string }) => {
      calls.push(name)
      return name === '' ? undefined : name.length
    })
    const objects = [{ name: 'a' }, { name: '' }, { name: 'a' }]
    const twice = [...objects, ...objects]
    expect(twice.map(getLength)).toEqual([1, undefined, 1, 1, undefined, 1])
    expect(calls).toEqual(['a', '', 'a'])
  })

  it('parses a text again only if it differs from the previous one', () => {
    const calls: string[] = []
    const getLength = memoizeText((text) => {
      calls.push(text)
      return text.length
    })
    expect(['', '', 'ab', 'ab', ''].map(getLength)).toEqual([0, 0, 2, 2, 0])
    expect(calls).toEqual(['', 'ab', ''])
  })

  it('recomputes when an input or the key changes', () => {
    let computed = 0
    const keep = memoizeLast<number>()
    const key = {}
    const nodes = ['a']
    const others = ['a']
    const inputs = [[nodes, 1], [nodes, 1], [others, 1], [others, 2], [others], [nodes, 1]]
    expect(inputs.map((each) => keep(key, each, () => ++computed))).toEqual([1, 1, 2, 3, 4, 5])
    expect(keep({}, [nodes, 1], () => ++computed)).toBe(6)
  })
})
