// Detects timestamps and counters whose increments are lost in float32: with 7 digits, 1772434800100 equals
// 1772434800200. The reader warns about such columns. Measurements that merely lose trailing digits are not reported.
import type { ColumnRole } from './columns.ts'
import type { Diagnosis } from './diagnosis.ts'

export const LOST_IN_FLOAT32: Diagnosis = {
  what: 'changes in steps too small for float32, which has 7 significant digits',
  remedies: [
    "remove the column from the EdgeModel's inputs, name it in the data set's time, or store differences instead",
  ],
}

/** Smaller values are not checked, which also exempts geographic coordinates. */
const MIN_MAGNITUDE = 1000
/** Warn only if at least 90 % of a column's increments have the same sign and at least 5 % are lost. */
const MIN_SHARE = { monotonic: 0.9, lost: 0.05 }

interface Steps {
  place: number
  value: number
  ups: number
  downs: number
  lost: number
  firstLost: number
}

export class PrecisionCheck {
  readonly #columns = new Map<ColumnRole, Steps>()

  /** @param place line or row number; only consecutive rows are compared */
  record(role: ColumnRole, place: number, value: number): void {
    const steps = this.#columns.get(role)
    if (!steps) {
      this.#columns.set(role, { place, value, ups: 0, downs: 0, lost: 0, firstLost: 0 })
      return
    }
    if (place === steps.place + 1 && value !== steps.value && Math.abs(value) >= MIN_MAGNITUDE) {
      steps[value > steps.value ? 'ups' : 'downs'] += 1
      if (Math.fround(value) === Math.fround(steps.value) && ++steps.lost === 1) steps.firstLost = place
    }
    steps.place = place
    steps.value = value
  }

  /** Returns the counter columns that lose increments, and the first affected line or row of each column. */
  findLosses(): { readonly role: ColumnRole; readonly place: number }[] {
    return [...this.#columns].flatMap(([role, { ups, downs, lost, firstLost }]) => {
      const steps = ups + downs
      const isCounter = Math.max(ups, downs) >= steps * MIN_SHARE.monotonic
      return lost > 0 && lost >= steps * MIN_SHARE.lost && isCounter ? [{ role, place: firstLost }] : []
    })
  }
}
