import { expect, it } from 'vitest'
import { DistantNodes } from './distant-nodes.ts'

type Spread = readonly [mean: number, deviation: number]

const CELSIUS: Spread = [15, 8]
const FAHRENHEIT: Spread = [59, 14.4]
const many = (length: number, spread: Spread): Spread[] => Array.from({ length }, () => spread)

it.each<[string, Spread[], number[]]>([
  ['Fahrenheit', [CELSIUS, FAHRENHEIT, CELSIUS], [1]],
  ['Celsius among Fahrenheit', [FAHRENHEIT, FAHRENHEIT, CELSIUS], [2]],
  ['both of two nodes', [CELSIUS, FAHRENHEIT], [0, 1]],
  ['three nodes of a large fleet', [...many(3, FAHRENHEIT), ...many(100, CELSIUS)], [0, 1, 2]],
  [
    'kilowatts that spread widely',
    [
      [900, 2000],
      [1, 2],
      [1100, 2500],
    ],
    [1],
  ],
  [
    'a sensor that is stuck at 0',
    [
      [240, 50],
      [250, 60],
      [0, 0],
    ],
    [2],
  ],
  [
    'nothing for steady machines with their own set points',
    [
      [1.41, 0.1],
      [2.34, 0.17],
      [2.4, 0.15],
    ],
    [],
  ],
  [
    'nothing for an evenly diverse fleet',
    [
      [10, 1],
      [40, 1],
      [70, 1],
      [100, 1],
      [130, 1],
    ],
    [],
  ],
  [
    'nothing for wide ranges that overlap',
    [
      [46, 33],
      [138, 42],
    ],
    [],
  ],
  [
    'nothing for a constant that describes each node',
    [
      [48, 0],
      [12, 0],
      [49, 0],
    ],
    [],
  ],
  [
    'skewed values in another unit',
    [
      [3.2, 4.9],
      [62, 95],
      [3.9, 5.6],
    ],
    [1],
  ],
  [
    'nothing for an event that is rare on the others',
    [
      [0.1, 0.25],
      [9, 6],
      [0.12, 0.3],
    ],
    [],
  ],
  ['nothing for a single node', [FAHRENHEIT], []],
])('finds %s, in any order', (_, spreads, expected) => {
  for (const entries of [[...spreads.entries()], [...spreads.entries()].reverse()]) {
    const distant = new DistantNodes<string>()
    for (const [at, [mean, deviation]] of entries)
      distant.add(`n${at}`, 'temp', { count: 100, mean, squares: 100 * deviation ** 2 })
    expect([...distant.list()]).toEqual(expected.map((at) => [`n${at}`, ['temp']]))
  }
})
