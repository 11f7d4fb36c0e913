/*
 * Splits the 5,000 digits of examples/digits into a test set and clients: IID, or non-IID as in McMahan et al. 2017.
 */
import { join } from 'node:path'

import { readLines, toShuffled } from '../examples/prepared.ts'
import type { Samples } from '#training/index.ts'
import { Random } from '#training/random.ts'

const FILE = join(import.meta.dirname, '../examples/digits/data/mnist_5k.csv.gz')
const PIXELS = 28 * 28
const MAX_PIXEL = 255
const TEST_ROWS = 1000
const SHARDS_PER_CLIENT = 2

export interface Digits {
  /** One row per digit: pixels from 0 to 1, and the label. */
  readonly all: Samples
  readonly test: readonly number[]
  /** Row indices of each client. */
  readonly clients: readonly (readonly number[])[]
}

export type Distribution = 'IID' | 'non-IID'

export function readDigits(distribution: Distribution, clients: number, seed: number): Digits {
  const all = readAll()
  const order = toShuffled([...Array(all.count).keys()], new Random(seed, 1))
  const rest = order.slice(TEST_ROWS)
  const shards = distribution === 'IID' ? clients : clients * SHARDS_PER_CLIENT
  const arranged = distribution === 'IID' ? rest : rest.toSorted((a, b) => (all.y[a] ?? 0) - (all.y[b] ?? 0))
  const parts = Array.from({ length: shards }, (_, index) =>
    arranged.slice(
      Math.floor((index * rest.length) / shards),
      Math.floor(((index + 1) * rest.length) / shards),
    ),
  )
  const shuffled = toShuffled(parts, new Random(seed, 2))
  const perClient = shards / clients
  return {
    all,
    test: order.slice(0, TEST_ROWS),
    clients: Array.from({ length: clients }, (_, index) =>
      shuffled.slice(index * perClient, (index + 1) * perClient).flat(),
    ),
  }
}

export function selectRows({ all }: Digits, rows: readonly number[]): Samples {
  const x = new Float32Array(rows.length * PIXELS)
  for (const [index, row] of rows.entries())
    x.set(all.x.subarray(row * PIXELS, (row + 1) * PIXELS), index * PIXELS)
  return { x, y: Int32Array.from(rows, (row) => all.y[row] ?? 0), count: rows.length }
}

export function toCsv(digits: Digits, rows: readonly number[]): string {
  const { x, y } = selectRows(digits, rows)
  const header = [...Array.from({ length: PIXELS }, (_, pixel) => `p${pixel}`), 'label']
  const lines = rows.map((_, row) => {
    const pixels = Array.from(x.subarray(row * PIXELS, (row + 1) * PIXELS), (grey) => Number(grey.toFixed(3)))
    return [...pixels, y[row]].join(',')
  })
  return [header.join(','), ...lines, ''].join('\n')
}

function readAll(): Samples {
  const lines = readLines(FILE, 'no header')
  const x = new Float32Array(lines.length * PIXELS)
  const y = new Int32Array(lines.length)
  for (const [index, line] of lines.entries()) {
    const cells = line.split(',').map(Number)
    y[index] = cells.pop() ?? 0
    x.set(
      cells.map((grey) => grey / MAX_PIXEL),
      index * PIXELS,
    )
  }
  return { x, y, count: lines.length }
}
