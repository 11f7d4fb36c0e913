/*
 * Compares the CPU time of a round of secure aggregation with Flower's SecAgg+. On both sides all nodes and the server
 * share one process and nothing is trained; each node masks with all others, and the thresholds are equal.
 * node bench/masking/main.ts [--nodes 25] [--values 1000000] [--rounds 2] [--out FILE]
 */
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { parseArgs, promisify } from 'node:util'

import { report, row, type Row } from '#build/report/rows.ts'
import { getBenchmarkPython, readRequirements } from '#e2e/clients/python-venv.ts'
import { getThreshold } from '#federation/privacy/masking/group.ts'
import { measureInMemory } from './in-memory.ts'
import { createUpdates, type Measured } from './updates.ts'
import { measureWhole } from './whole.ts'

/** Far above either side's quantization error, and far below what one wrong mask or missing update would cause. */
const MAX_ERROR = 1e-5

const { values: options } = parseArgs({
  options: {
    nodes: { type: 'string', default: '25' },
    values: { type: 'string', default: '1000000' },
    rounds: { type: 'string', default: '2' },
    out: { type: 'string' },
  },
})
const nodes = Number(options.nodes)
const values = Number(options.values)
const rounds = Number(options.rounds)

const python = await getBenchmarkPython(await readRequirements(new URL('requirements.txt', import.meta.url)))
const settings = [nodes, values, rounds, nodes, getThreshold(nodes)].map(String)
const { stdout } = await promisify(execFile)(python, [join(import.meta.dirname, 'peer.py'), ...settings])
const theirs = JSON.parse(stdout) as Measured & { version: string }
const updates = createUpdates(nodes, values)
const inMemory = await measureInMemory(updates, values, rounds)
const whole = await measureWhole(updates, values, rounds)

function compare(name: string, ours: Measured, goal: number): Row {
  if (!(Math.max(ours.error, theirs.error) < MAX_ERROR))
    throw new Error(`a mean is wrong: Tributary is off by ${ours.error}, Flower by ${theirs.error}`)
  const our = Math.min(...ours.seconds)
  const their = Math.min(...theirs.seconds)
  const note =
    `${our.toFixed(1)} s against ${their.toFixed(1)} s, best of ${rounds} rounds; ` +
    `largest error ${ours.error.toExponential(1)} against ${theirs.error.toExponential(1)}`
  return row({ name, value: their / our, goal, note })
}

const size = `${nodes} nodes, ${values.toLocaleString('en')} parameters`
report({
  rows: [
    compare(`CPU time per masked round against Flower's SecAgg+, both in memory, ${size}`, inMemory, 3),
    compare('the same with real pods, TLS and disk writes for Tributary only', whole, 1),
  ],
  versions: { flwr: theirs.version },
})
