// A second session of a tiny model, on the HTTP thread. Waking the model's thread would cost more than the computation.
import { getErrorMessage } from '#util/errors.ts'
import type { Failure } from '#util/worker-requests.ts'

import { isSmallestSize } from './input-checks.ts'
import type { ModelReply, ModelRequest } from './messages.ts'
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

  /** Returns undefined if the request must go to the model's thread. */
  tryRun(request: ModelRequest): Promise<ModelReply | Failure> | undefined {
    const session = this.#session
    if (!session || request.kind !== 'run') return undefined
    if (!isSmallestSize(request.inputs, session.description.inputs)) return undefined
    return session.run(request.inputs, request.outputs).then(
      (outputs) => ({ kind: 'ran', outputs }),
      (error: unknown) => ({ kind: 'failed', message: getErrorMessage(error) }),
    )
  }

  async release(): Promise<void> {
    const session = this.#session
    this.#session = undefined
    await session?.release()
  }
}
