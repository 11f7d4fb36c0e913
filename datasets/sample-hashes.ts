// Identifies the samples of a table by their inputs. Nodes store these hashes, so they must never change.
// Labels are left out, because a row whose label was corrected is still known to the model.
import { hashWords } from './folders/hash.ts'
import { copyInputs, type TableInputs } from './windows/inputs.ts'

/** A repeated sample also hashes the one before it. Otherwise, a table with few distinct rows would have no new ones. */
export function hashSamples(table: TableInputs): Float64Array {
  const [values, index] = [new Float32Array(table.featureColumns.length), new Uint32Array(1)]
  const [hashes, pair] = [new Float64Array(table.rows), new Float64Array(2)]
  const [words, pairWords] = [new Uint32Array(values.buffer), new Uint32Array(pair.buffer)]
  // Open addressing over `hashes`, in a third of the memory of a HashMap. A slot has a first occurrence's index plus 1.
  const slots = new Uint32Array(Math.ceil(1.4 * table.rows) + 1)
  for (let sample = 0; sample < hashes.length; sample++) {
    index[0] = sample
    copyInputs(table, index, values)
    const own = hashWords(words)
    let slot = (own >>> 0) % slots.length
    while (slots[slot] && hashes[(slots[slot] as number) - 1] !== own) slot = (slot + 1) % slots.length
    pair[1] = own
    hashes[sample] = pair[0] = slots[slot] ? hashWords(pairWords) : own
    slots[slot] ||= sample + 1
  }
  return hashes
}
