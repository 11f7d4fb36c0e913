// Assigns rows to devices by a column of the data file. The training pod's reader collects that column along with the
// samples, so every file format works and skipped rows stay aligned.
import { access } from 'node:fs/promises'
import type { Table } from '#edge-agent/train/csv.ts'
import { KeyColumn } from '#edge-agent/train/windows/key-column.ts'
import { attempt } from '#federation/files.ts'
import type { Candidate } from '#operator/federated-round/participants.ts'
import { FleetError, MOST_DEVICES } from './fleet.ts'
import { readShared } from './tables.ts'

export interface DividedTable {
  readonly table: Table
  /** Row indices by device. */
  readonly rows: ReadonlyMap<string, Uint32Array>
}

/** Column values are normalized to node names: lowercase letters, digits, "-" and ".". */
export async function readByDevice(
  path: string,
  dataset: Candidate['dataset'],
  column: string,
): Promise<DividedTable> {
  await attempt(path, 'read', () => access(path))
  const numbers = new Map<string, number>()
  const numberOf = (value: string): number | undefined =>
    value === '' ? undefined : (numbers.get(value) ?? numbers.set(value, numbers.size).size - 1)
  const key = new KeyColumn(column, numberOf, () => ({
    what: 'is empty; expected a device name',
    remedies: [],
  }))
  const table = await readShared(path, dataset, key)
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
  if (rows.size > MOST_DEVICES)
    throw FleetError.of(
      'data.split.column',
      column,
      `the column has more than ${MOST_DEVICES} distinct values, the maximum number of simulated devices`,
    )
  return { table, rows: byNodeName(rows, `${path}: column ${JSON.stringify(column)}`) }
}

function byNodeName(byValue: ReadonlyMap<string, number[]>, where: string): Map<string, Uint32Array> {
  const devices = new Map<string, Uint32Array>()
  const values = new Map<string, string>()
  for (const [value, rows] of byValue) {
    const name = nameOf(value)
    const other = values.get(name)
    if (other !== undefined || name === '') {
      const why =
        other === undefined
          ? 'is not a valid device name'
          : `and ${JSON.stringify(other)} both map to ${name}`
      throw new FleetError(
        `${where}: ${JSON.stringify(value)} ${why}; values become lowercase node names, so change it in the file`,
      )
    }
    values.set(name, value)
    devices.set(name, Uint32Array.from(rows))
  }
  return devices
}

function nameOf(value: string): string {
  const plain = value.toLowerCase().replaceAll(/[^a-z0-9.-]+/g, '-')
  return plain.slice(0, 63).replaceAll(/^[-.]+|[-.]+$/g, '')
}
