import { expect, it } from 'vitest'
import { concat } from './typed-arrays.ts'

it('joins the parts in order', () => {
  const parts = [Int32Array.of(1, 2), Int32Array.of(), Int32Array.of(3)]
  expect(concat(parts, (length) => new Int32Array(length))).toEqual(Int32Array.of(1, 2, 3))
})
