/*
 * The oracle of the trainer tests. The model has a tensor of running state with one cell per round and node. Each
 * trainer adds the number of its updates so far, which it counts in its local state, to its cell. All updates have the
 * same weight, so the published tensor shows an update that was lost or counted twice, and a local state that was lost
 * or advanced twice.
 */
import { decodeSafetensors, encodeSafetensors, type Tensor } from '#util/safetensors/file.ts'

const LEDGER = 'ledger.running_mean'
const PIXELS = 784
const CLASSES = 10
/** Covers the rounding of weights such as 1/3. The smallest fault changes a cell by 1/MAX_ROUNDS of its value. */
const TOLERANCE = 1e-4

export const MAX_ROUNDS = 500

export interface History {
  readonly nodes: readonly string[]
  readonly rounds: number
  /** The one update that is meant to be missing. */
  readonly absent?: { readonly node: string; readonly round: number }
}

export function createInitialModel(nodes: number): Uint8Array {
  const zeros = (name: string, shape: number[]): Tensor => {
    const data = new Uint8Array(4 * shape.reduce((product, size) => product * size))
    return { name, shape, dtype: 'F32', data }
  }
  return encodeSafetensors([
    zeros('weight', [PIXELS, CLASSES]),
    zeros('bias', [CLASSES]),
    zeros(LEDGER, [MAX_ROUNDS, nodes]),
  ])
}

/** Describes each cell of a published model's ledger that contradicts the history. */
export function auditLedger(model: Uint8Array, history: History): string[] {
  const ledger = decodeSafetensors(model).tensors.find(({ name }) => name === LEDGER)
  if (!ledger) throw new Error(`the model has no tensor ${LEDGER}`)
  const cells = new Float32Array(Uint8Array.from(ledger.data).buffer)
  return Array.from({ length: MAX_ROUNDS }, (_, index) => index + 1).flatMap((round) =>
    history.nodes.flatMap((node, column) => {
      const found = cells[(round - 1) * history.nodes.length + column] ?? NaN
      const expected = computeCell(history, node, round)
      const matches = Math.abs(found - expected) <= TOLERANCE * expected
      return matches ? [] : [`round ${round}, ${node}: ${found} instead of ${expected}`]
    }),
  )
}

function computeCell({ nodes, rounds, absent }: History, node: string, round: number): number {
  const missed = absent?.node === node ? absent.round : Infinity
  if (round > rounds || round === missed) return 0
  return (round > missed ? round - 1 : round) / (nodes.length - (absent?.round === round ? 1 : 0))
}
