/*
 * Checks the gradients of randomly generated nodes against finite differences, one operator family at a time. `make
 * fuzz` runs the same generators for tens of thousands of cases.
 */
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'

import { OPERATORS } from '../../operators/index.ts'
import { logic } from '../../operators/elementwise/logic.ts'
import { findGradientMismatches } from '../../testing/finite-differences.ts'
import { FAMILIES } from '../../testing/families/index.ts'
import { describeMismatch } from '../../testing/node-case.ts'

const CASES = 60

describe.each(FAMILIES)('gradients of $name', ({ cases }) => {
  it('matches finite differences', async () => {
    const drawn = await fc.sample(cases, { numRuns: CASES, seed: 20_260_823 })
    expect((await findGradientMismatches(drawn)).map(describeMismatch)).toEqual([])
  })
})

describe('operator family generators', () => {
  /**
   * These operators have no generator. The random operators have distribution tests, and the rest have golden cases.
   */
  const ELSEWHERE =
    'Dropout GlobalAveragePool GlobalMaxPool Identity RandomUniform RandomUniformLike RandomNormal RandomNormalLike Bernoulli'

  it('exist for all other differentiable operators', async () => {
    const samples = await Promise.all(
      FAMILIES.map(({ cases }) => fc.sample(cases, { numRuns: 2000, seed: 1 })),
    )
    const drawn = new Set(samples.flat().map(({ op }) => op))
    const missing = [...OPERATORS.keys()].filter(
      (op) => !drawn.has(op) && !(op in logic) && !ELSEWHERE.split(' ').includes(op),
    )
    expect(missing).toEqual([])
  })
})
