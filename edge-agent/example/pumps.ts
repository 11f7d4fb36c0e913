// Generates the quick start's data. Each row has a pump's state and four readings, where 0 is normal. Each node's data
// has only two of the four rare faults, so only a federated model can recognize all of them. Pure.
import { createHash } from 'node:crypto'
import { Random } from '#training/random.ts'

export const COLUMNS = ['flow', 'pressure', 'vibration', 'temperature'] as const

/** The mean readings in each state. The noise has a standard deviation of 1. */
export const TYPICAL_READINGS = {
  ok: [0, 0, 0, 0],
  bearing: [0, 0, 4, 4],
  cavitation: [-3, 0, 4, 0],
  clog: [-3, 4, 0, 0],
  dry: [-4, -3, 0, 3],
  leak: [3, -4, 0, 0],
} as const
type State = keyof typeof TYPICAL_READINGS

/** Every node's data has these states, so any trained version can predict them. */
export const COMMON_STATES = ['ok', 'bearing'] as const
const RARE_STATES = ['cavitation', 'clog', 'dry', 'leak'] as const
const RARE_STATES_PER_NODE = 2
const ROWS = 1000

/** Returns a CSV file. The same node always gets the same text. */
export function generatePumps(node: string): string {
  const random = new Random(createHash('sha256').update(node).digest().readUInt32BE())
  const order = random.permute(RARE_STATES.length)
  const rare = RARE_STATES.filter((_, index) => order.indexOf(index) < RARE_STATES_PER_NODE)
  const states: State[] = [...COMMON_STATES, ...rare]
  const noise = new Float32Array(COLUMNS.length)
  const rows = Array.from({ length: ROWS }, () => {
    const state = states[random.below(states.length)] ?? 'ok'
    random.fillNormal(noise)
    return [...TYPICAL_READINGS[state].map((mean, index) => (mean + (noise[index] ?? 0)).toFixed(2)), state]
  })
  return [[...COLUMNS, 'state'], ...rows].map((row) => `${row.join(',')}\n`).join('')
}
