import { getSourceId } from '#federation/artifact/origin.ts'
import type { SourceState } from '#federation/wire/generated/tributary.ts'

/** What a hub reports once it has read the source of the tests' EdgeModel. */
export const IMPORTED: Partial<SourceState> = {
  id: getSourceId({ storageUri: 'configmap://digits/model.onnx' }),
  reason: 'Imported',
}
