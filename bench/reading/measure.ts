// Measures the cost of reading a data set in a separate process.
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'

import { columnsDigest } from '#data-readers/table-set.ts'
import { readDatasetConfiguration } from '#data-readers/configuration.ts'
import { readDataset, toSamples } from '#data-readers/dataset.ts'
import type { TrainingManifest } from '#training/index.ts'

/** A reader with superlinear cost could take hours. */
const TIMEOUT_MS = 120_000

export interface Reading {
  /** CPU time. */
  readonly seconds: number
  /** Peak RSS minus the RSS before reading, in bytes. */
  readonly memory: number
  /** Sum of all values, used to check that the readers agree. */
  readonly sum: number
}

export function measureOurs(file: string): Reading {
  return run(process.execPath, [import.meta.filename, file])
}

export function measurePeer(python: string, library: string, file: string): Reading {
  return run(python, [join(import.meta.dirname, 'peer.py'), library, file])
}

function run(program: string, args: readonly string[]): Reading {
  return JSON.parse(execFileSync(program, args, { encoding: 'utf8', timeout: TIMEOUT_MS })) as Reading
}

/** Reads the file into samples exactly as a training pod does. */
async function read(path: string): Promise<Reading> {
  const configuration = readDatasetConfiguration(JSON.stringify({ path, labelColumns: ['label'] }), '/')
  const before = readMemory('VmRSS')
  const start = process.cpuUsage()
  const table = await readDataset(configuration)
  const model = {
    input: { name: 'x', shape: [1, table.featureColumns.length] },
    label: { shape: [1, 1], type: 'float32' },
    loss: { type: 'MeanSquaredError' },
  }
  toSamples(table, model as unknown as TrainingManifest)
  columnsDigest(table)
  const { user, system } = process.cpuUsage(start)
  const memory = readMemory('VmHWM') - before
  const sum = [table.features, table.labels].reduce(
    (all, part) => part.reduce((total, value) => total + value, all),
    0,
  )
  return { seconds: (user + system) / 1e6, memory, sum }
}

function readMemory(field: string): number {
  const status = readFileSync('/proc/self/status', 'utf8')
  return 1024 * Number(new RegExp(`^${field}:\\s*(\\d+) kB`, 'm').exec(status)?.[1])
}

if (import.meta.main) process.stdout.write(JSON.stringify(await read(process.argv[2] ?? '')))
