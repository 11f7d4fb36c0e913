/*
 * Some models run with only one batch size: the size is a constant in the graph, or a recurrent layer takes its state
 * as an input. This file finds the working size, so that the error message can suggest it.
 */
import { discover, type Discovered } from './frontend/discover.ts'
import { ModelError } from '../errors.ts'
import { elementCount } from '../manifest.ts'
import { findBatchAxes } from '../onnx/batch-axis.ts'
import { collectConstants } from '../onnx/transforms/fixed-batch.ts'
import type { PreparedModel } from './frontend/prepare.ts'
import { probeRows } from './row-probe.ts'

/** Limited because discovery must run once for each candidate size. */
const MAX_CANDIDATES = 4
const MAX_CANDIDATE_SIZE = 4096

/** Probing a batch with more input values than this takes seconds, and as much memory as evaluating it. */
const MAX_PROBED_VALUES = 2 ** 19
/** Two sizes, because a model may have one of them as a constant. */
const SMALL_SIZES = [2, 3] as const

/** Operators whose constant operands may have a row for each sample. */
const ROW_WISE: ReadonlySet<string> = new Set(['Add', 'Sub', 'Mul', 'Div', 'Concat', 'Where'])

type Field = 'batchSize' | 'evaluationBatchSize'

/** The model fails with the configured batch size but runs with `workingSize`. */
export class BatchSizeError extends ModelError {
  readonly workingSize: number

  constructor(field: Field, size: number, workingSize: number, cause: string) {
    super(
      `${field} is ${size}, but the model does not run with that batch size: set ${field} to ${workingSize}, or export the model ` +
        `so that it takes a batch of any size. Cause: ${cause}`,
    )
    this.workingSize = workingSize
  }
}

export interface BatchProbe {
  readonly discovered: Discovered
  readonly mixesRows: boolean
}

/** Runs the model at this batch size. Throws a BatchSizeError if only another size works. */
export async function probeBatchSize(
  prepared: PreparedModel,
  size: number,
  field: Field,
): Promise<BatchProbe> {
  const assertNoOtherSize = async (cause: string): Promise<void> => {
    const other = await findWorkingSize(prepared, size)
    if (other !== undefined) throw new BatchSizeError(field, size, other, cause)
  }
  const discovered = await discover(prepared, size).catch(async (error: unknown) => {
    if (error instanceof ModelError) await assertNoOtherSize(error.message)
    throw error
  })
  if (isCostlyToProbe(prepared, discovered, size) && (await hasIndependentRows(prepared)))
    return { discovered, mixesRows: false }
  const { failure, mixesRows } = await probeRows(prepared, discovered)
  // If every size fails, the cause may be the synthetic samples, which could be invalid indices for example.
  if (failure !== undefined) await assertNoOtherSize(failure)
  return { discovered, mixesRows }
}

function isCostlyToProbe({ inputs }: PreparedModel, { shapes }: Discovered, size: number): boolean {
  const values = inputs.reduce((sum, { name }) => sum + elementCount(shapes.get(name) ?? []), 0)
  return values > MAX_PROBED_VALUES && size > SMALL_SIZES[0] + SMALL_SIZES[1]
}

/** A model that runs on small batches of different sizes, and keeps their rows apart, does so with any size. */
async function hasIndependentRows(prepared: PreparedModel): Promise<boolean> {
  try {
    for (const size of SMALL_SIZES) {
      const { failure, mixesRows } = await probeRows(prepared, await discover(prepared, size))
      if (mixesRows || failure !== undefined) return false
    }
    return true
  } catch (error) {
    if (error instanceof ModelError) return false
    throw error
  }
}

async function findWorkingSize(prepared: PreparedModel, failed: number): Promise<number | undefined> {
  const sizes = [...new Set(candidateSizes(prepared))].filter(
    (size) => size !== failed && size >= 1 && size <= MAX_CANDIDATE_SIZE,
  )
  for (const size of sizes.slice(0, MAX_CANDIDATES)) {
    try {
      const { failure } = await probeRows(prepared, await discover(prepared, size))
      if (failure === undefined) return size
    } catch (error) {
      if (!(error instanceof ModelError)) throw error
    }
  }
  return undefined
}

/** Returns candidates, most likely first: the exported batch size, sizes found in constants, then 1. */
function candidateSizes({ model, inputs }: PreparedModel): number[] {
  const exported = inputs[0]?.shape[findBatchAxes(inputs)[0] ?? 0]
  const constants = collectConstants(model)
  const inConstants = model.nodes.flatMap(({ op, inputs: operands }) => {
    if (op === 'Reshape' || op === 'Expand') return [Number(constants.get(operands[1] ?? '')?.data[0] ?? 0)]
    if (!ROW_WISE.has(op)) return []
    return operands.flatMap((name) => constants.get(name)?.shape.slice(0, -1).slice(0, 1) ?? [])
  })
  return [...(typeof exported === 'number' ? [exported] : []), ...inConstants, 1]
}
