/*
 * Gradient fuzzer: checks random nodes of every operator family against finite differences. Prints each mismatch and a
 * summary per family, and exits with 1 on any mismatch.
 * Usage: make fuzz [CASES=10000] [SEED=1] [FAMILY="pools"]
 */
import * as fc from 'fast-check'

import { findGradientMismatches } from './finite-differences.ts'
import { FAMILIES } from './families/index.ts'
import { elementCount } from '../manifest.ts'
import { describeMismatch, type NodeCase } from './node-case.ts'

/** Counts the input elements that need a finite difference. */
function countElements({ inputs, learning }: NodeCase): number {
  return learning.reduce((sum, input) => sum + elementCount(inputs[input]?.shape ?? []), 0)
}

/** Cases per graph. Kept small because ONNX Runtime is slow to optimize large graphs. */
const BATCH = 8

const [cases = 10_000, seed = 1] = process.argv.slice(2, 4).map(Number)
const only = process.argv[4]
const families = FAMILIES.filter(({ name }) => only === undefined || name === only)
if (families.length === 0) {
  throw new Error(`unknown family ${only}; expected one of: ${FAMILIES.map(({ name }) => name).join(', ')}`)
}

let failed = 0
for (const family of families) {
  const started = process.cpuUsage()
  const drawn = await fc.sample(family.cases, { numRuns: cases, seed })
  // Sort the cases by size, because the largest case in a batch determines how often the graph must run.
  drawn.sort((a, b) => countElements(a) - countElements(b))
  let wrong = 0
  for (let first = 0; first < drawn.length; first += BATCH) {
    const found = await findGradientMismatches(drawn.slice(first, first + BATCH))
    for (const mismatch of found) console.error(describeMismatch(mismatch))
    wrong += new Set(found.map((mismatch) => mismatch.case)).size
  }
  const { user, system } = process.cpuUsage(started)
  const seconds = ((user + system) / 1e6).toFixed(0)
  console.log(
    `${family.name}: ${drawn.length} cases, ${wrong} failed (seed ${seed}, ${seconds} s of processor time)`,
  )
  failed += wrong
}
process.exitCode = failed > 0 ? 1 : 0
