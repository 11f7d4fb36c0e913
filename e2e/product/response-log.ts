// Counts inference responses that come from the wrong model. A response is wrong if its node already served a newer
// version, or if the same input and version gave a different prediction before.
const MAX_EXAMPLES = 5

export interface ResponseCounts {
  answered: number
  older: number
  different: number
  failed: number
  /** The first few distinct problems. */
  examples: string[]
}

export class ResponseLog {
  readonly counts: ResponseCounts = { answered: 0, older: 0, different: 0, failed: 0, examples: [] }
  readonly #highest = new Map<string, number>()
  readonly #predictions = new Map<string, string>()

  recordResponse(node: string, model: string, version: number, prediction: string): void {
    this.counts.answered++
    const source = `${model} on ${node}`
    const highest = this.#highest.get(source) ?? version
    this.#highest.set(source, Math.max(highest, version))
    if (version < highest) this.#count('older', `${source}: v${version} after v${highest}`)

    const versionKey = `${model} v${version}`
    const first = this.#predictions.getOrInsert(versionKey, prediction)
    if (prediction !== first) this.#count('different', `${source}: v${version} predicts differently`)
  }

  recordFailure(node: string, model: string, message: string): void {
    this.#count('failed', `${model} on ${node}: ${message}`)
  }

  #count(kind: 'older' | 'different' | 'failed', example: string): void {
    this.counts[kind]++
    const { examples } = this.counts
    if (examples.length < MAX_EXAMPLES && !examples.includes(example)) examples.push(example)
  }
}
