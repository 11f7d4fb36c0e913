/*
 * Grows trees on one node's rows with the code of a training pod and of the hub, and prints what that cost as JSON.
 * node bench/trees/node.ts DIRECTORY COLUMNS TREES
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'

import { BinnedRows } from '#federation/trees/binned-rows.ts'
import { growForest } from '#federation/trees/grow.ts'
import { Histograms } from '#federation/trees/histograms.ts'
import { plantForest } from '#federation/trees/plant.ts'
import { TreeSettings } from '#federation/trees/settings.ts'
import type { TreeShape } from '#federation/trees/shape.ts'
import { loadBoostingKernels } from '#kernels/native-kernels.ts'
import { toSource } from '#training/runtime/sample-source.ts'

const [directory = '', ...counts] = process.argv.slice(2)
const [width = 0, trees = 0] = counts.map(Number)
const x = new Float32Array(readFileSync(join(directory, 'x.bin')).buffer)
const y = new Int32Array(readFileSync(join(directory, 'y.bin')).buffer)

const start = process.cpuUsage()
const features = Array.from({ length: width }, () => ({}))
const shape: TreeShape = { ...TreeSettings.parse({}), loss: 'Logistic', outputs: 1, features }
const positives = y.reduce((count, label) => count + label, 0)
let forest = plantForest(shape, { features: survey(), classes: [y.length - positives, positives] })
const rows = new BinnedRows(shape, toSource({ x, y, count: y.length }), loadBoostingKernels())
const histograms = new Histograms(rows)
for (let round = 1; round <= trees; round++)
  forest = growForest(shape, forest, await histograms.count(forest, round * 0x9e3779b9))
const { user, system } = process.cpuUsage(start)
const megabytes = (process.resourceUsage().maxRSS * 1024) / 1e6
console.log(JSON.stringify({ seconds: (user + system) / 1e6, megabytes, accuracy: await measureAccuracy() }))

function survey(): { mean: number; deviation: number }[] {
  const sums = new Float64Array(2 * width)
  for (let first = 0; first < x.length; first += width) {
    for (let column = 0; column < width; column++) {
      const value = x[first + column] ?? 0
      sums[2 * column] = (sums[2 * column] ?? 0) + value
      sums[2 * column + 1] = (sums[2 * column + 1] ?? 0) + value * value
    }
  }
  return features.map((_, column) => {
    const mean = (sums[2 * column] ?? 0) / y.length
    return { mean, deviation: Math.sqrt((sums[2 * column + 1] ?? 0) / y.length - mean ** 2) }
  })
}

async function measureAccuracy(): Promise<number> {
  const [base = 0] = forest.base
  let correct = 0
  await rows.visit(forest, ({ first, scores }) => {
    correct += scores.filter((score, row) => Number(score + base > 0) === y[first + row]).length
  })
  return correct / y.length
}
