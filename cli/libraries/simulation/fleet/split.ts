// Partitions a table so that each row goes to exactly one virtual device. The seed determines the result.
import type { Random } from '#training/random.ts'
import type { Split } from './fleet.ts'
import { FleetError } from './fleet.ts'
import { sampleDirichlet } from './distributions.ts'

type RandomSplit = Extract<Split, { type: 'Even' | 'Dirichlet' | 'Classes' }>

export interface Rows {
  readonly count: number
  /** The class of each row. */
  readonly labels: Float32Array
}

/** One row for training and one for the holdout. */
const MIN_ROWS = 2
const MAX_CLASSES = 1000

/** Returns each device's row indices in ascending order, preserving the order of the file. */
export function partitionRows(
  split: RandomSplit,
  rows: Rows,
  devices: number,
  random: Random,
): Uint32Array[] {
  if (rows.count < devices * MIN_ROWS) {
    const need = `each device needs at least ${MIN_ROWS}: one for training and one for the holdout`
    throw FleetError.of('devices', devices, `the data has ${rows.count} rows, but ${need}`)
  }
  return splitRows(split, rows, devices, random).map((part) => Uint32Array.from(part).sort())
}

function splitRows(split: RandomSplit, rows: Rows, devices: number, random: Random): number[][] {
  if (split.type === 'Dirichlet') return splitByDirichlet(split.alpha, rows, devices, random)
  if (split.type === 'Classes') return splitByClasses(split.classes, rows, devices, random)
  const parts = emptyParts(devices)
  const all = Array.from({ length: rows.count }, (_, row) => row)
  dealRoundRobin(random.toShuffled(all), [...parts.keys()], parts)
  return parts
}

/** Splits each class among the devices in proportions drawn from a Dirichlet distribution. */
function splitByDirichlet(alpha: number, rows: Rows, devices: number, random: Random): number[][] {
  const parts = emptyParts(devices)
  for (const classRows of groupRowsByClass(rows, 'Dirichlet').values()) {
    const order = random.toShuffled(classRows)
    let end = 0
    let share = 0
    for (const [device, weight] of sampleDirichlet(alpha, devices, random).entries()) {
      share += weight
      const start = end
      end =
        device === devices - 1
          ? classRows.length
          : Math.min(classRows.length, Math.round(share * classRows.length))
      parts[device]?.push(...order.slice(start, end))
    }
  }
  topUp(parts)
  return parts
}

/** Gives each device a fixed number of classes. Each class goes to roughly the same number of devices. */
function splitByClasses(classesPerDevice: number, rows: Rows, devices: number, random: Random): number[][] {
  const byClass = [...groupRowsByClass(rows, 'Classes').values()]
  const { length } = byClass
  if (classesPerDevice > length)
    throw FleetError.of('data.split.classes', classesPerDevice, `the data has only ${length} classes`)
  if (classesPerDevice * devices < length) {
    const all = `${devices} devices with ${classesPerDevice} each cannot cover all ${length} classes in the data`
    throw FleetError.of('data.split.classes', classesPerDevice, all)
  }
  const parts = emptyParts(devices)
  for (const [position, classRows] of random.toShuffled(byClass).entries()) {
    const isHolder = (device: number): boolean =>
      (position - ((device * classesPerDevice) % length) + length) % length < classesPerDevice
    const holders = [...parts.keys()].filter(isHolder)
    dealRoundRobin(random.toShuffled(classRows), holders, parts)
  }
  if (parts.some((part) => part.length < MIN_ROWS)) {
    const few = `some of the ${devices} devices would have fewer than ${MIN_ROWS} samples`
    throw FleetError.of('data.split.classes', classesPerDevice, `${few}; use fewer devices or more classes`)
  }
  return parts
}

const emptyParts = (devices: number): number[][] => Array.from({ length: devices }, () => [])

function dealRoundRobin(
  rows: readonly number[],
  holders: readonly number[],
  parts: readonly number[][],
): void {
  for (const [position, row] of rows.entries()) parts[holders[position % holders.length] ?? 0]?.push(row)
}

/** Moves rows from the largest parts until every device has MIN_ROWS rows. */
function topUp(parts: readonly number[][]): void {
  for (const part of parts) {
    while (part.length < MIN_ROWS) {
      const largest = parts.reduce((most, other) => (other.length > most.length ? other : most))
      part.push(largest.pop() ?? 0)
    }
  }
}

function groupRowsByClass({ count, labels }: Rows, split: string): Map<number, number[]> {
  const found = new Map<number, number[]>()
  for (let row = 0; row < count; row++) {
    const label = labels[row] ?? 0
    const classRows = found.get(label)
    if (classRows) classRows.push(row)
    else found.set(label, [row])
  }
  if (found.size <= MAX_CLASSES) return new Map([...found].sort(([a], [b]) => a - b))
  const many = `the label column has ${found.size} distinct values, too many to be classes`
  throw FleetError.of('data.split.type', split, `${many}; use Even, Column or Folders`)
}
