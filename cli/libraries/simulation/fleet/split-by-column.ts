// Assigns rows to devices by a column of the data file. The training pod's reader reads that column together with the
// samples. Every file format therefore works, and a skipped row cannot shift the assignment.
import { access } from 'node:fs/promises'
import type { SampleTable } from '#data-readers/read.ts'
import { KeyColumn } from '#data-readers/table/key-column.ts'
import { withFileErrors } from '#util/files/bounded.ts'
import type { Candidate } from '#operator/federated-round/participants/participants.ts'
import { FleetError, MAX_DEVICES } from './fleet.ts'
import { readSharedTable } from './tables.ts'

interface PartitionedTable {
  readonly table: SampleTable
  /** Row indices by device. */
  readonly rows: ReadonlyMap<string, Uint32Array>
}

/** Column values are normalized to node names: lowercase letters, digits, "-" and ".". */
export async function readByDevice(
  path: string,
  dataset: Candidate['dataset'],
  column: string,
): Promise<PartitionedTable> {
  await withFileErrors(path, 'read', () => access(path))
  const numbers = new Map<string, number>()
  const getDeviceIndex = (value: string): number | undefined =>
    value === '' ? undefined : (numbers.get(value) ?? numbers.set(value, numbers.size).size - 1)
  const key = new KeyColumn(column, getDeviceIndex, () => ({
    what: 'is empty; expected a device name',
    remedies: [],
  }))
  const table = await readSharedTable(path, dataset, key)
  if (table.spans) {
    const remedy = 'give each device its own directory and file'
    throw FleetError.of(
      'data.split.type',
      'Column',
      `time-series samples cannot be split by column; ${remedy}`,
    )
  }
  const values = [...numbers.keys()]
  const owners = key.values(table.rows)
  const rows = Map.groupBy(owners.keys(), (row) => values[owners[row] ?? 0] ?? '')
  if (rows.size > MAX_DEVICES)
    throw FleetError.of(
      'data.split.column',
      column,
      `the column has more than ${MAX_DEVICES} distinct values, the maximum number of simulated devices`,
    )
  return { table, rows: keyByNodeName(rows, `${path}: column ${JSON.stringify(column)}`) }
}

function keyByNodeName(byValue: ReadonlyMap<string, number[]>, where: string): Map<string, Uint32Array> {
  const devices = new Map<string, Uint32Array>()
  const values = new Map<string, string>()
  for (const [value, rows] of byValue) {
    const name = toNodeName(value)
    const other = values.get(name)
    if (other !== undefined || name === '') {
      const problem =
        other === undefined
          ? 'is not a valid device name'
          : `and ${JSON.stringify(other)} both map to ${name}`
      throw new FleetError(
        `${where}: ${JSON.stringify(value)} ${problem}; values become lowercase node names, so change it in the file`,
      )
    }
    values.set(name, value)
    devices.set(name, Uint32Array.from(rows))
  }
  return devices
}

function toNodeName(value: string): string {
  const plain = value.toLowerCase().replaceAll(/[^a-z0-9.-]+/g, '-')
  return plain.slice(0, 63).replaceAll(/^[-.]+|[-.]+$/g, '')
}
