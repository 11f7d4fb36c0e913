// Reads sources and splits back into arrays, so that tests can compare values.
import { type Samples, type SampleSource, toSource } from '#training/index.ts'
import { sequentialIndices } from '#training/runtime/samples.ts'
import { selectRows } from '#training/runtime/sample-source.ts'

import { applySplit, type LabeledSource } from '../sample-set.ts'
import { type Split, splitIndices } from '../split.ts'

type LabeledSamples = Samples & Pick<LabeledSource, 'lastKnown'>

/** @param width the number of input values per sample */
export async function readAll(source: SampleSource, width: number): Promise<Samples> {
  const { count, labels = new Float32Array() } = source
  const rows = { x: new Float32Array(count * width), y: labels.slice().fill(0) }
  await source.fill(sequentialIndices(count), rows)
  return { ...rows, count }
}

export function splitSamples(
  samples: LabeledSamples,
  split: Split,
  path: string,
): { training: Samples; heldOut: LabeledSamples; border: number | undefined } {
  const { x, y, count, lastKnown } = samples
  const source = { ...toSource(samples), lastKnown }
  const indices = splitIndices(source, split, path)
  const select = (rows: Uint32Array): Samples => ({
    x: selectRows(x, count, rows),
    y: selectRows(y, count, rows),
    count: rows.length,
  })
  const known = applySplit(source, indices).heldOut.lastKnown
  const heldOut: LabeledSamples = { ...select(indices.heldOut), ...(known && { lastKnown: known }) }
  return { training: select(indices.training), heldOut, border: indices.border }
}
