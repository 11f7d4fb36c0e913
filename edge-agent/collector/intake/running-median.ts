/** Median of the last `length` values. Uses all values if there are fewer. */
export class RunningMedian {
  readonly #length: number
  readonly #values: number[] = []

  constructor(length: number) {
    this.#length = length
  }

  add(value: number): number {
    this.#values.push(value)
    if (this.#values.length > this.#length) this.#values.shift()
    const sorted = this.#values.toSorted((one, other) => one - other)
    const middle = (sorted.length - 1) / 2
    return ((sorted[Math.floor(middle)] ?? value) + (sorted[Math.ceil(middle)] ?? value)) / 2
  }
}
