/*
 * Holds out 1,000 of 5,000 handwritten digits and splits the rest unevenly across nodes. For each digit, the nodes'
 * shares are drawn from Dirichlet(0.5), so some nodes have almost no samples of some digits.
 */
import { join } from 'node:path'

import { Random } from '#training/random.ts'

import {
  checkNodes,
  getExampleDir,
  type PreparedData,
  type PrepareRequest,
  readLines,
  toShuffled,
  writePrepared,
} from '../prepared.ts'

const PIXELS = 28 * 28
const CLASSES = 10
const MAX_PIXEL = 255
const TEST_ROWS = 1000
const MIN_ROWS = 100
const MAX_NODES = 10
const SPLIT_STREAM = 101

interface Digit {
  readonly label: number
  readonly row: string
}

export function prepare(request: PrepareRequest): PreparedData {
  const { nodes } = request
  checkNodes(nodes)
  if (nodes.length < 1 || nodes.length > MAX_NODES) {
    throw new RangeError(`${nodes.length} nodes: expected 1 to ${MAX_NODES} for 5,000 digits`)
  }
  const random = new Random(request.seed, SPLIT_STREAM)
  const digits = toShuffled(readDigits(), random)
  const parts = splitByLabel(digits.slice(TEST_ROWS), nodes.length, random)

  const header = [...Array.from({ length: PIXELS }, (_, index) => `pixel${index}`), 'label'].join(',')
  return writePrepared(request, header, {
    test: digits.slice(0, TEST_ROWS).map(({ row }) => row),
    nodes: parts.map((part) => toShuffled(part, random).map(({ row }) => row)),
  })
}

/** Scales pixels to the range 0 (paper) to 1 (ink). Three decimals suffice, since one gray level is 0.004. */
function readDigits(): Digit[] {
  const texts = Array.from({ length: MAX_PIXEL + 1 }, (_, grey) =>
    String(Number((grey / MAX_PIXEL).toFixed(3))),
  )
  const lines = readLines(join(getExampleDir('digits'), 'data/mnist_5k.csv.gz'), 'no header')
  return lines.map((line) => {
    const cells = line.split(',')
    const label = cells.pop() ?? ''
    return { label: Number(label), row: [...cells.map((grey) => texts[Number(grey)]), label].join(',') }
  })
}

/** Redraws the split until every node has at least MIN_ROWS samples. */
function splitByLabel(digits: readonly Digit[], nodes: number, random: Random): Digit[][] {
  for (;;) {
    const parts = Array.from({ length: nodes }, (): Digit[] => [])
    for (let label = 0; label < CLASSES; label++) {
      const shares = sampleDirichlet(nodes, random)
      const own = digits.filter((digit) => digit.label === label)
      for (const digit of own) parts[pickIndex(shares, random)]?.push(digit)
    }
    if (parts.every((part) => part.length >= MIN_ROWS)) return parts
  }
}

/** Samples Dirichlet(0.5) by normalizing squared normal variates, which are Gamma-distributed with shape 0.5. */
function sampleDirichlet(count: number, random: Random): number[] {
  const weights = Array.from({ length: count }, () => normal(random) ** 2)
  const sum = weights.reduce((total, weight) => total + weight, 0)
  return weights.map((weight) => weight / sum)
}

/** Samples a standard normal variable (Box-Muller transform). */
export function normal(random: Random): number {
  const a = sampleUniform(random)
  const b = sampleUniform(random)
  return Math.sqrt(-2 * Math.log(1 - a)) * Math.cos(2 * Math.PI * b)
}

function sampleUniform(random: Random): number {
  return random.uint32() / 2 ** 32
}

function pickIndex(shares: readonly number[], random: Random): number {
  let left = sampleUniform(random)
  const index = shares.findIndex((share) => (left -= share) < 0)
  return index < 0 ? shares.length - 1 : index
}
