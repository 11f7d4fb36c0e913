// Finds times and counters whose differences float32 would lose: it holds 7 digits, so that 1772434800100 and 1772434800200 become one
// number. The reader warns about them. Measurements with many digits may lose the last ones, as they always did.
import type { Role } from './columns.ts'
import type { Trouble } from './wording.ts'

export const LOST_IN_FLOAT32: Trouble = {
  what: 'counts in steps that float32, with its 7 digits, does not see',
  remedies: [
    "leave the column out of the EdgeModel's inputs, name it in the data set's time, or write how much it changes",
  ],
}

/** Below, all that counts in visible steps fits; coordinates of places lie there too. */
const SMALLEST = 1000
/** Of the steps between neighbours. */
const [ONE_WAY, LOST] = [0.9, 0.05]

interface Steps {
  place: number
  value: number
  ups: number
  downs: number
  lost: number
  firstLost: number
}

export class Precision {
  readonly #columns = new Map<Role, Steps>()

  /** @param place number of the row or line: neighbours are compared */
  note(role: Role, place: number, value: number): void {
    const steps = this.#columns.get(role)
    if (!steps) {
      this.#columns.set(role, { place, value, ups: 0, downs: 0, lost: 0, firstLost: 0 })
      return
    }
    if (place === steps.place + 1 && value !== steps.value && Math.abs(value) >= SMALLEST) {
      steps[value > steps.value ? 'ups' : 'downs'] += 1
      if (Math.fround(value) === Math.fround(steps.value) && ++steps.lost === 1) steps.firstLost = place
    }
    steps.place = place
    steps.value = value
  }

  /** Columns that lose what they count, each with the first place where it shows. */
  losses(): { readonly role: Role; readonly place: number }[] {
    return [...this.#columns].flatMap(([role, { ups, downs, lost, firstLost }]) => {
      const steps = ups + downs
      const isCounter = Math.max(ups, downs) >= steps * ONE_WAY
      return lost > 0 && lost >= steps * LOST && isCounter ? [{ role, place: firstLost }] : []
    })
  }
}
