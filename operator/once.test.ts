import { describe, expect, it } from 'vitest'
import { once, whileSame } from './once.ts'

describe('memoization', () => {
  it('computes once per object, even if the result is undefined', () => {
    const asked: string[] = []
    const lengthOf = once(({ name }: { name: string }) => {
      asked.push(name)
      return name === '' ? undefined : name.length
    })
    const objects = [{ name: 'a' }, { name: '' }, { name: 'a' }]
    const twice = [...objects, ...objects]
    expect(twice.map(lengthOf)).toEqual([1, undefined, 1, 1, undefined, 1])
    expect(asked).toEqual(['a', '', 'a'])
  })

  it('recomputes when an input or the key changes', () => {
    let made = 0
    const keep = whileSame<number>()
    const [key, nodes, others] = [{}, ['a'], ['a']]
    const inputs = [[nodes, 1], [nodes, 1], [others, 1], [others, 2], [others], [nodes, 1]]
    expect(inputs.map((each) => keep(key, each, () => ++made))).toEqual([1, 1, 2, 3, 4, 5])
    expect(keep({}, [nodes, 1], () => ++made)).toBe(6)
  })
})
