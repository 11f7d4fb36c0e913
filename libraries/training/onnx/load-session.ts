/* Loads a user's model into ONNX Runtime for inspection, and makes the runtime's errors readable. */
import { getErrorMessage } from '#util/errors.ts'
import { ModelError } from '../errors.ts'
import * as ort from './onnx-runtime.ts'

export const QUIET: ort.InferenceSession.SessionOptions = {
  intraOpNumThreads: 1,
  interOpNumThreads: 1,
  logSeverityLevel: 4,
}

/** @param file the model's bytes or path */
export async function loadSession(file: Uint8Array | string): Promise<ort.InferenceSession> {
  // Disable optimization, because it would evaluate constant subgraphs before their sizes are checked.
  const options = { ...QUIET, graphOptimizationLevel: 'disabled' } as const
  try {
    return await (typeof file === 'string'
      ? ort.InferenceSession.create(file, options)
      : ort.InferenceSession.create(file, options))
  } catch (error) {
    throw new ModelError(`ONNX Runtime does not accept the model: ${formatOrtError(error)}`)
  }
}

/** Matches the start of an ONNX Runtime error: the node, then an optional C++ source location. */
const FAILED_NODE = /^.* running (\w+) node\. Name:'([^']*)' Status Message: (?:\/\S+:\d+ .*?\) )?/

/** Formats an ONNX Runtime error without its C++ source location. */
export function formatOrtError(error: unknown): string {
  const message = getErrorMessage(error)
  // eslint-disable-next-line tributary/no-message-parsing -- the message is ONNX Runtime's
  const text = message.replace(FAILED_NODE, 'node "$2" ($1): ').trim()
  return text.length > 500 ? `${text.slice(0, 200)} ... ${text.slice(-295)}` : text
}
