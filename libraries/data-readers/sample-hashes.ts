// Identifies the samples of a table by their time, inputs and labels. Nodes store these hashes, so they must never change.
import type { SampleTable } from './read.ts'
import { copyInputs, type TableInputs } from './windows/inputs.ts'

type Samples = TableInputs & Pick<SampleTable, 'labels' | 'spans' | 'timeFormat'>

/** Identical samples are interchangeable, so each also hashes how many came before it. */
export function hashSamples(table: Samples): Float64Array {
  const { rows, labels, spans, timeFormat } = table
  const inputs = table.featureColumns.length
  const width = labels.length / rows
  const words = new Uint32Array(2 + inputs + width)
  const time = new Float64Array(words.buffer, 0, 1)
  const values = new Float32Array(words.buffer, 8)
  const hashes = new Float64Array(rows)
  const index = new Uint32Array(1)
  // Open addressing over `hashes`, which needs less memory than a HashMap. A slot has the first copy's index.
  const firsts = new Uint32Array(Math.ceil(1.4 * rows) + 1)
  const copies = new Uint32Array(firsts.length)
  for (let sample = 0; sample < rows; sample++) {
    index[0] = sample
    copyInputs(table, index, values)
    for (let at = 0; at < width; at++) values[inputs + at] = labels[sample * width + at] as number
    // Without a time column, spans are row numbers, which change when rows are removed.
    time[0] = timeFormat === undefined ? 0 : (spans?.[2 * sample] ?? 0)
    const own = hashWords(words)
    let slot = (own >>> 0) % firsts.length
    while (copies[slot] && hashes[firsts[slot] as number] !== own) slot = (slot + 1) % firsts.length
    const earlier = copies[slot] as number
    if (earlier === 0) firsts[slot] = sample
    copies[slot] = earlier + 1
    hashes[sample] = earlier === 0 ? own : hashWords(Uint32Array.of(own, own / 2 ** 32, earlier))
  }
  return hashes
}

/** Returns an integer below 2^53. It follows cyrb53, which is in the public domain, but takes whole words. */
function hashWords(words: Uint32Array): number {
  let low = 0xdeadbeef
  let high = 0x41c6ce57
  for (const word of words) {
    // Multiplying moves differences only upward, and round numbers differ only in their highest bits.
    low = Math.imul(low ^ (low >>> 15) ^ word, 2654435761)
    high = Math.imul(high ^ (high >>> 13) ^ word ^ (word >>> 16), 1597334677)
  }
  low = Math.imul(low ^ (low >>> 16), 2246822507) ^ Math.imul(high ^ (high >>> 13), 3266489909)
  high = Math.imul(high ^ (high >>> 16), 2246822507) ^ Math.imul(low ^ (low >>> 13), 3266489909)
  return 2 ** 32 * (high & 0x1fffff) + (low >>> 0)
}
