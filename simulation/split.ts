// Partitions the rows of one table among virtual devices. Each row goes to exactly one device, deterministically for a
// given seed.
import type { Random } from '#training/runtime/random.ts'
import type { Split } from './fleet.ts'
import { FleetError } from './fleet.ts'
import { dirichlet } from './random-numbers.ts'

type DividingSplit = Extract<Split, { type: 'Even' | 'Dirichlet' | 'Classes' }>

export interface Rows {
  readonly count: number
  /** The class of each row. */
  readonly labels: Float32Array
}

/** One row for training and one for the holdout. */
const LEAST_ROWS = 2
const MOST_CLASSES = 1000

/** Returns each device's row indices in ascending order, preserving the order of the file. */
export function divide(split: DividingSplit, rows: Rows, devices: number, random: Random): Uint32Array[] {
  if (rows.count < devices * LEAST_ROWS) {
    const need = `each device needs at least ${LEAST_ROWS}: one for training and one for the holdout`
    throw FleetError.of('devices', devices, `the data has ${rows.count} rows, but ${need}`)
  }
  const parts = dividers[split.type](split as never, rows, devices, random)
  return parts.map((part) => Uint32Array.from(part).sort())
}

type Divider<Type> = (
  split: Extract<Split, { type: Type }>,
  rows: Rows,
  devices: number,
  random: Random,
) => number[][]

const dividers: { [Type in DividingSplit['type']]: Divider<Type> } = {
  Even: (_split, { count }, devices, random) => {
    const everybody = Array.from({ length: devices }, (_, device) => device)
    const parts = emptyParts(devices)
    deal(
      shuffled(
        Array.from({ length: count }, (_, row) => row),
        random,
      ),
      everybody,
      parts,
    )
    return parts
  },
  /** Splits each class among the devices in proportions drawn from a Dirichlet distribution. */
  Dirichlet: ({ alpha }, rows, devices, random) => {
    const parts = emptyParts(devices)
    for (const own of rowsByClass(rows, 'Dirichlet').values()) {
      const order = shuffled(own, random)
      let [end, share] = [0, 0]
      for (const [device, weight] of dirichlet(alpha, devices, random).entries()) {
        share += weight
        const start = end
        end = device === devices - 1 ? own.length : Math.min(own.length, Math.round(share * own.length))
        parts[device]?.push(...order.slice(start, end))
      }
    }
    topUp(parts)
    return parts
  },
  /** Gives each device a fixed number of classes, with each class on roughly the same number of devices. */
  Classes: ({ classes: wanted }, rows, devices, random) => {
    const byClass = [...rowsByClass(rows, 'Classes').values()]
    const { length } = byClass
    if (wanted > length)
      throw FleetError.of('data.split.classes', wanted, `the data has only ${length} classes`)
    if (wanted * devices < length) {
      const all = `${devices} devices with ${wanted} each cannot cover all ${length} classes in the data`
      throw FleetError.of('data.split.classes', wanted, all)
    }
    const parts = emptyParts(devices)
    for (const [place, own] of shuffled(byClass, random).entries()) {
      const isHolder = (device: number): boolean =>
        (place - ((device * wanted) % length) + length) % length < wanted
      const holders = [...parts.keys()].filter(isHolder)
      deal(shuffled(own, random), holders, parts)
    }
    if (parts.some((part) => part.length < LEAST_ROWS)) {
      const few = `some of the ${devices} devices would have fewer than ${LEAST_ROWS} samples`
      throw FleetError.of('data.split.classes', wanted, `${few}; use fewer devices or more classes`)
    }
    return parts
  },
}

const emptyParts = (devices: number): number[][] => Array.from({ length: devices }, () => [])

function deal(rows: readonly number[], holders: readonly number[], parts: readonly number[][]): void {
  for (const [place, row] of rows.entries()) parts[holders[place % holders.length] ?? 0]?.push(row)
}

/** Moves rows from the largest parts until every device has the minimum. */
function topUp(parts: readonly number[][]): void {
  for (const part of parts) {
    while (part.length < LEAST_ROWS) {
      const richest = parts.reduce((most, other) => (other.length > most.length ? other : most))
      part.push(richest.pop() ?? 0)
    }
  }
}

function rowsByClass({ count, labels }: Rows, split: string): Map<number, number[]> {
  const found = new Map<number, number[]>()
  for (let row = 0; row < count; row++) {
    const label = labels[row] ?? 0
    const own = found.get(label)
    if (own) own.push(row)
    else found.set(label, [row])
  }
  if (found.size <= MOST_CLASSES) return new Map([...found].sort(([a], [b]) => a - b))
  const many = `the label column has ${found.size} distinct values, too many to be classes`
  throw FleetError.of('data.split.type', split, `${many}; use Even, Column or Folders`)
}

function shuffled<T>(items: readonly T[], random: Random): T[] {
  const order = Uint32Array.from(items.keys())
  random.shuffle(order)
  return Array.from(order, (place) => items[place] as T)
}
