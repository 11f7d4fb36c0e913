/*
 * Checks that batch rows are independent: replacing half of a batch must not change the other half's output. A model
 * that fails the check (say, because its first axis is time) still trains, but gets a warning.
 */
import { discover, type Discovered } from './frontend/discover.ts'
import { ModelError } from '../errors.ts'
import { quote } from '../graph/graph.ts'
import type { PreparedModel } from './frontend/prepare.ts'
import { Random } from '../random.ts'
import { formatOrtError } from '../onnx/load-session.ts'
import { drawLabelSets, drawSamples, type Probe, withProbe } from './probe.ts'

/** Relative to the largest element. Independent rows give bit-identical results. */
const TOLERANCE = 1e-4

export interface RowProbe {
  /** False if the rows are independent or the probe was inconclusive. */
  readonly mixesRows: boolean
  /** The runtime's error, if the model does not run on a batch of zeros. */
  readonly failure?: string
}

export function mixedRowsWarning({ inputs }: PreparedModel): string {
  const names = inputs.map(({ name }) => quote(name)).join(', ')
  return (
    `the model's output for one row of ${names} depends on the other rows, so results vary with the batch; export the ` +
    'model with the batch first, and without operators that work across it'
  )
}

/** Used when the training batch size is 1, because inference requests may still have several rows. */
export async function mixesTwoRows(prepared: PreparedModel): Promise<boolean> {
  try {
    return (await probeRows(prepared, await discover(prepared, 2))).mixesRows
  } catch (error) {
    if (error instanceof ModelError) return false
    throw error
  }
}

/** Runs the forward pass at the discovered batch size. */
export function probeRows(prepared: PreparedModel, discovered: Discovered): Promise<RowProbe> {
  return withProbe(prepared, discovered, async (probe) => {
    try {
      return { mixesRows: !(await areRowsIndependent(probe)) }
    } catch {
      // Random samples may be out of range, for example if they are used as indices. Zeros are rarely out of range.
      return await probe.run({}).then(
        () => ({ mixesRows: false }),
        (error: unknown) => ({ mixesRows: false, failure: formatOrtError(error) }),
      )
    }
  })
}

async function areRowsIndependent(probe: Probe): Promise<boolean> {
  const { run, input, rows } = probe
  const random = new Random(1)
  const samples = drawSamples(input, random)
  const others = drawSamples(input, random)
  const part = Math.floor(rows / 2) / rows
  for (const labels of drawLabelSets(probe, random)) {
    const baseline = await run({ samples, labels })
    if (rows === 1) return true
    const flipped = labels.map((label) => 1 - label)
    const first = { samples: splice(samples, others, part), labels: splice(labels, flipped, part) }
    const last = { samples: splice(others, samples, part), labels: splice(flipped, labels, part) }
    if (areClose(baseline, await run(first), [0, part]) && areClose(baseline, await run(last), [part, 1]))
      continue
    // If the model draws random numbers, its outputs differ on every run and the probe is inconclusive.
    return !areClose(baseline, await run({ samples, labels }), [0, 1])
  }
  return true
}

/** Returns a copy of `second` whose beginning is taken from `first`. `part` is the fraction to take. */
function splice(first: Float32Array, second: Float32Array, part: number): Float32Array {
  const result = second.slice()
  result.set(first.subarray(0, Math.round(part * first.length)))
  return result
}

/** Whether the elements in the fractional range [from, to) agree. NaN values are ignored. */
export function areClose(
  one: readonly number[],
  other: readonly number[],
  [from, to]: [number, number],
): boolean {
  const largest = one.filter(Number.isFinite).reduce((most, value) => Math.max(most, Math.abs(value)), 0)
  const [first, end] = [from, to].map((part) => Math.round(part * one.length))
  return !one
    .slice(first, end)
    .some((value, index) => Math.abs(value - (other[(first ?? 0) + index] ?? NaN)) > TOLERANCE * largest)
}
