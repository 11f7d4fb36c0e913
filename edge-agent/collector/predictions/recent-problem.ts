// Remembers a failure for a while after the next success, because that success may be for a different device.
import type { Problem } from '../problems.ts'

const MIN_PROBLEM_MS = 60_000

export class RecentProblem {
  readonly #clock: () => number
  #last: { readonly problem: Problem; readonly atMs: number; isOver: boolean } | undefined

  constructor(clock: () => number) {
    this.#clock = clock
  }

  get current(): Problem | undefined {
    const last = this.#last
    return last?.isOver && this.#clock() - last.atMs >= MIN_PROBLEM_MS ? undefined : last?.problem
  }

  fail(problem: Problem): void {
    this.#last = { problem, atMs: this.#clock(), isOver: false }
  }

  succeed(): void {
    if (this.#last) this.#last.isOver = true
  }
}
