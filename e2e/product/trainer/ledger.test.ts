import { describe, expect, it } from 'vitest'
import { encodeSafetensors } from '#util/safetensors/file.ts'
import { auditLedger, MAX_ROUNDS } from './ledger.ts'

const history = { nodes: ['a', 'b'], rounds: 2 }

function withLedger(cells: number[]): Uint8Array {
  const values = new Float32Array(MAX_ROUNDS * 2)
  values.set(cells)
  const data = new Uint8Array(values.buffer)
  return encodeSafetensors([{ name: 'ledger.running_mean', dtype: 'F32', shape: [MAX_ROUNDS, 2], data }])
}

describe('auditLedger', () => {
  it.each([
    ['no fault', [0.5, 0.5, 1, 1], 0],
    ['a lost update', [0.5, 0.5, 2, 0], 2],
    ['an update that counts twice', [0.5, 0.5, 4 / 3, 2 / 3], 2],
    ['a lost local state', [0.5, 0.5, 1, 0.5], 1],
    ['a local state that advanced twice', [0.5, 0.5, 1, 1.5], 1],
    ['an extra round', [0.5, 0.5, 1, 1, 1.5, 1.5], 2],
  ])('counts the wrong cells after %s', (_, cells, wrong) => {
    expect(auditLedger(withLedger(cells), history)).toHaveLength(wrong)
  })

  it('expects a node that missed a round to count one update less', () => {
    const absent = { node: 'b', round: 1 }
    expect(auditLedger(withLedger([1, 0, 1, 0.5]), { ...history, absent })).toEqual([])
  })
})
