/* A seeded random number generator. Each actor forks its own generator, so timing cannot affect the draws. */
import { createHash } from 'node:crypto'

export class Rng {
  readonly #seed: string
  #draws = 0

  constructor(seed: string) {
    this.#seed = seed
  }

  fork(name: string): Rng {
    return new Rng(`${this.#seed}/${name}`)
  }

  /** Uniform in [0, 1). */
  readonly uniform = (): number => {
    const hash = createHash('sha256')
      .update(`${this.#seed}#${this.#draws++}`)
      .digest()
    return hash.readUInt32LE() / 2 ** 32
  }

  /** Uniform in [low, high). */
  between(low: number, high: number): number {
    return low + this.uniform() * (high - low)
  }

  /** Uniform integer in [low, high]. */
  integer(low: number, high: number): number {
    return Math.floor(this.between(low, high + 1))
  }

  chance(probability: number): boolean {
    return this.uniform() < probability
  }

  /** Picks a key at random, by weight. The weights need not sum to 1. */
  pick<Choice extends string>(weights: Readonly<Record<Choice, number>>): Choice {
    const entries = Object.entries(weights) as [Choice, number][]
    let left = this.uniform() * entries.reduce((sum, [, weight]) => sum + weight, 0)
    const chosen = entries.find(([, weight]) => (left -= weight) < 0) ?? entries.at(-1)
    if (!chosen) throw new Error('cannot pick from an empty set of choices')
    return chosen[0]
  }
}
