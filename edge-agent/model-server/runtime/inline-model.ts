// A second session of a tiny model, on the HTTP thread. Waking the model's thread would cost more than the computation.
import type { TensorValue } from '#answers/tensors.ts'

import { isSmallestSize } from './input-checks.ts'
import type { Session } from './session.ts'

/** The weights are held twice, and loading them blocks the HTTP thread. */
const MAX_BYTES = 1024 * 1024

export class InlineModel {
  #session: Session | undefined

  private constructor(session: Session) {
    this.#session = session
  }

  static copyIfSmall(model: Uint8Array): Uint8Array | undefined {
    return model.byteLength <= MAX_BYTES ? new Uint8Array(model) : undefined
  }

  /** The caller must know that the model is tiny. */
  static async load(model: Uint8Array): Promise<InlineModel> {
    const { Session } = await import('./session.ts')
    return new InlineModel(await Session.load(model))
  }

  /** If false, the request must go to the model's thread. */
  takes(inputs: readonly TensorValue[]): boolean {
    return this.#session !== undefined && isSmallestSize(inputs, this.#session.description.inputs)
  }

  run(inputs: readonly TensorValue[], outputs: readonly string[]): Promise<TensorValue[]> {
    return (this.#session as Session).run(inputs, outputs)
  }

  async release(): Promise<void> {
    const session = this.#session
    this.#session = undefined
    await session?.release()
  }
}
