// Marks the saved files of a campaign with a guarantee, because they travel without the command's output.
import { NOTICE_KEY, withMetadata } from '#training/onnx/proto/metadata.ts'
import { withTfliteForm } from '#training/tflite/form.ts'
import type { RunResult } from '../engine/engine.ts'

/** It needs no escaping in CSV or XML. */
const NOTICE = 'Simulated with noise from a known seed: no privacy guarantee'

export function getNotice({ round }: Pick<RunResult, 'round'>): string | undefined {
  return round.spec.privacy?.guarantee && NOTICE
}

export function withNotice(model: Uint8Array, notice: string | undefined): Uint8Array {
  return notice === undefined ? model : withTfliteForm(withMetadata(model, NOTICE_KEY, notice))
}
