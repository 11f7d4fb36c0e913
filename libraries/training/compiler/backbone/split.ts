/*
 * Splits a model into a frozen backbone and the head that is trained. The backbone's output for a sample depends on
 * nothing else, so nodes may cache it. The training and evaluation graphs contain only the head.
 */
import type { TrainingConfiguration } from '../../configuration.ts'
import { parseDescription } from '../../data/data-description.ts'
import { listInputs, mergeInputs } from '../../data/inputs.ts'
import { ModelError } from '../../errors.ts'
import type { Model } from '../../onnx/read.ts'
import { discover, type Discovered } from '../frontend/discover.ts'
import type { PreparedModel } from '../frontend/prepare.ts'
import { probeRows } from '../row-probe.ts'
import { chooseCut, PROBED_ROWS, type Probes } from './cut-point.ts'
import { compileBackbone, type CompiledBackbone, isolateBackbone } from './graph.ts'
import { buildHead } from './head.ts'
import { createWeightTest, describeObstacle, NOT_CACHED } from './obstacles.ts'
import { createRepeatabilityTest, findPrefix } from './prefix.ts'
import { shareFrozenWeights } from './share-frozen.ts'

export interface SplitModel {
  /** The whole model if there is no backbone. */
  readonly head: PreparedModel
  readonly backbone?: CompiledBackbone
  /** Why frozen layers are not cached. */
  readonly warnings: readonly string[]
}

/** A CPU gains little from batches in inference, and single samples need the least memory. */
const GPU_BATCH_SIZE = 8

export function hasMediaInput({ dataDescription }: Pick<Model, 'dataDescription'>): boolean {
  const { image, audio } = mergeInputs(listInputs(parseDescription(dataDescription)))
  return image !== undefined || audio !== undefined
}

/** By default splits only models with an image or audio input: others must keep their bits, and run on older nodes. */
export async function splitModel(given: PreparedModel, settings: TrainingConfiguration): Promise<SplitModel> {
  if (!(settings.cutBackbone ?? hasMediaInput(given.model))) return { head: given, warnings: [] }
  const whole = shareFrozenWeights(given)
  try {
    return await cutModel(whole, settings)
  } catch (error) {
    if (!(error instanceof ModelError)) throw error
    // If the model does not run at all, compiling it whole reports why.
    return leaveWhole(whole, `the model does not run with every batch size (${error.message})`)
  }
}

async function cutModel(whole: PreparedModel, settings: TrainingConfiguration): Promise<SplitModel> {
  const probes: Probes = [await discover(whole, PROBED_ROWS[0]), await discover(whole, PROBED_ROWS[1])]
  const prefix = findPrefix(whole, createRepeatabilityTest(whole, probes[0]))
  const obstacle = describeObstacle(whole, prefix)
  const warnings = obstacle === undefined ? [] : [obstacle]
  const cut = chooseCut(whole, prefix, probes)
  if (!cut) {
    if (obstacle !== undefined) return { head: whole, warnings }
    return prefix.some(createWeightTest(whole))
      ? leaveWhole(whole, 'reading them would take longer than computing them; freeze more layers')
      : leaveWhole(whole, 'a layer before them is trained; freeze all layers from the input on')
  }
  const { mixesRows, failure } = await probeRows(...isolateBackbone(whole, cut, probes[0]))
  if (failure !== undefined) throw new ModelError(failure)
  if (mixesRows) return leaveWhole(whole, "a sample's features depend on the other samples of its batch")
  const rows = (settings.device ?? 'CPU') === 'CPU' ? 1 : Math.min(GPU_BATCH_SIZE, settings.batchSize)
  const backbone = await compileBackbone(whole, cut, await discoverOrKeep(whole, rows, probes[0]))
  return { head: buildHead(whole, cut, probes), backbone, warnings }
}

/** Warns only if the user froze weights. Adapters are usually in every layer, so nobody expects a cache. */
function leaveWhole(whole: PreparedModel, reason: string): SplitModel {
  const isExpected = whole.frozen.some(({ trainable }) => trainable)
  return { head: whole, warnings: isExpected ? [`${NOT_CACHED}, because ${reason}`] : [] }
}

/** Falls back to the probed batch size if the model does not run with `rows`, or loses an axis. */
async function discoverOrKeep(whole: PreparedModel, rows: number, probe: Discovered): Promise<Discovered> {
  try {
    const found = await discover(whole, rows)
    const hasSameRanks = [...probe.shapes].every(
      ([name, { length }]) => found.shapes.get(name)?.length === length,
    )
    return hasSameRanks ? found : probe
  } catch (error) {
    if (error instanceof ModelError) return probe
    throw error
  }
}
