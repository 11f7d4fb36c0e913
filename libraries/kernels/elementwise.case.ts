// Conformance tests for elementwise programs.
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { type ElementwiseProgram, INSTRUCTION_WORDS, OPERATIONS } from './elementwise.ts'
import type { Kernels } from './kernels.ts'
import { f32, sameBits, value } from './testing/values.ts'

/** Operand slots: three vectors, two registers, two scalars. */
const operand = fc.integer({ min: -2, max: 4 })

const instruction = fc.tuple(fc.nat(OPERATIONS.length - 1), fc.nat(4), operand, operand)

export function testElementwise(kernels: Kernels): void {
  describe('runElementwise', () => {
    // Computes first = sqrt((first + second) * scalar) and leaves the second vector unchanged.
    const program: ElementwiseProgram = {
      vectors: 2,
      registers: 1,
      scalars: 1,
      code: Int32Array.of(0, 2, 0, 1, 2, 2, 2, -1, 4, 0, 2, 2),
    }

    it('runs the instructions for each element', () => {
      const first = f32(1, 2, 3)
      const second = f32(7, 6, 15)
      kernels.runElementwise(program, f32(2), [first, second], 1)
      expect([...first]).toEqual([4, 4, 6])
      expect([...second]).toEqual([7, 6, 15])
    })

    it('computes every operation correctly and rounds to float32 after each instruction', async () => {
      const programs = fc.array(instruction, { minLength: 1, maxLength: 12 })
      await fc.assert(
        fc.property(programs, fc.array(fc.tuple(value, value, value), { maxLength: 9 }), (code, rows) => {
          const vectors = [0, 1, 2].map((k) => Float32Array.from(rows, (row) => row[k]!))
          const scalars = f32(0.1, -3)
          // Initialize the registers, because some implementations do not zero them.
          const starts = [3, 4].map((register) => [OPERATIONS.indexOf('Copy'), register, -1, -1])
          const numbers = Int32Array.from([...starts, ...code].flat())
          const want = rows.map((row) => evaluateElement(numbers, [...row], scalars))
          kernels.runElementwise({ vectors: 3, registers: 2, scalars: 2, code: numbers }, scalars, vectors, 1)
          for (const [k, vector] of vectors.entries()) expect([...vector]).toEqual(want.map((row) => row[k]))
        }),
      )
    })

    it.each([1, 511, 2049, 70_000, 200_001])(
      'gives identical results for %d elements with any number of threads',
      (length) => {
        const run = (threads: number): Float32Array => {
          const vectors = [1, 2].map((k) => Float32Array.from({ length }, (_, i) => Math.cos(i * k) + 1))
          kernels.runElementwise(program, f32(0.3), vectors, threads)
          return vectors[0]!
        }
        const want = Float32Array.from({ length }, (_, i) => {
          const a = Math.fround(Math.cos(i) + 1)
          const b = Math.fround(Math.cos(i * 2) + 1)
          return Math.sqrt(Math.fround(Math.fround(a + b) * Math.fround(0.3)))
        })
        for (const threads of [1, 2, 3]) expect(sameBits(run(threads), want)).toBe(true)
      },
    )
  })
}

function evaluateElement(code: Int32Array, vectors: number[], scalars: Float32Array): number[] {
  const places = [...vectors, 0, 0]
  const at = (place: number): number => (place < 0 ? scalars[-1 - place]! : places[place]!)
  for (let i = 0; i < code.length; i += INSTRUCTION_WORDS) {
    const a = at(code[i + 2]!)
    const b = at(code[i + 3]!)
    const results = [
      a + b,
      a - b,
      a * b,
      a / b,
      Math.sqrt(a),
      a > 0 ? a : 0,
      Number(a > 0) - Number(a < 0),
      a,
    ]
    places[code[i + 1]!] = Math.fround(results[code[i]!]!)
  }
  return places.slice(0, vectors.length)
}
