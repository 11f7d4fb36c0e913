// Fills a TwinBatch with the changes of all reports, up to a size.
import { type DatasetTwins, type DevicePrediction, TwinUpdate } from '#federation/wire/generated/tributary.ts'
import { TWIN_LIMITS } from '#federation/wire/reports/twins.ts'

import { truncate } from '#util/text/shorten.ts'
import type { DeviceUpdate, Outgoing, ReportLoop } from './report-loop.ts'

/** A field's tag and length. */
const FIELD_BYTES = 3

/** Exceeds `maxBytes` by at most one twin. Earlier loops take precedence. */
export function collectChanges(
  loops: readonly Pick<ReportLoop, 'dataset' | 'takeChanges'>[],
  maxBytes: number,
): { datasets: DatasetTwins[]; isFull: boolean } {
  const datasets: DatasetTwins[] = []
  let bytes = 0
  let count = 0
  for (const loop of loops) {
    const group: DatasetTwins = { name: loop.dataset, classes: [], updates: [], removed: [] }
    for (const change of loop.takeChanges()) {
      if (datasets.at(-1) !== group) datasets.push(group)
      bytes += add(group, change)
      count += 1
      if (bytes >= maxBytes || count >= TWIN_LIMITS.batch) return { datasets, isFull: true }
    }
  }
  return { datasets, isFull: false }
}

/** Returns the added bytes. */
function add(group: DatasetTwins, change: Outgoing): number {
  if ('removed' in change) {
    group.removed.push(change.removed)
    return measure([change.removed])
  }
  const known = group.classes.length
  const update: TwinUpdate = {
    device: change.device,
    prediction: change.prediction && toWirePrediction(change.prediction, group.classes),
    actuators: change.actuators.map(({ desired, delivered, ...others }) => ({
      ...others,
      desired: desired && shorten(desired),
      delivered: delivered && shorten(delivered),
    })),
  }
  group.updates.push(update)
  return FIELD_BYTES + TwinUpdate.encode(update).finish().length + measure(group.classes.slice(known))
}

/** Adds new class names to `table`. */
function toWirePrediction(
  prediction: NonNullable<DeviceUpdate['prediction']>,
  table: string[],
): DevicePrediction {
  const { modelVersion, ageMs, classes = [], probabilities = [], values = [], score } = prediction
  const toPosition = (name: string): number => {
    const found = table.indexOf(shorten(name))
    return found < 0 ? table.push(shorten(name)) - 1 : found
  }
  return {
    modelVersion,
    ageMs: Math.round(ageMs),
    classes: classes.map(toPosition),
    candidates: probabilities.map(([name]) => toPosition(name)),
    probabilities: probabilities.map(([, probability]) => probability),
    values: [...values],
    score,
  }
}

const measure = (texts: readonly string[]): number =>
  texts.reduce((sum, text) => sum + FIELD_BYTES + Buffer.byteLength(text), 0)

const shorten = (text: string): string => truncate(text, TWIN_LIMITS.text, { wellFormed: true })
