/* The metadata entry in which an ONNX file describes its quantized .tflite form. */
import * as z from 'zod'

import { tryCall, tryParseJson } from '#util/attempt.ts'
import { formatVersion } from '#util/files/format-version.ts'
import { isSafetensors } from '#util/safetensors/header.ts'
import { ModelError } from '../../errors.ts'
import { readMetadata, withMetadata } from '../../onnx/proto/metadata.ts'
import { FormResults, QuantizationVerdict } from './verdict.ts'

const RECORD_KEY = 'tributary.quantization'

const QuantizedPort = z.object({
  name: z.string(),
  type: z.string(),
  scale: z.number().optional(),
  zeroPoint: z.int().optional(),
})
export type QuantizedPort = z.infer<typeof QuantizedPort>

const SourceDescription = z.object({
  kind: z.string(),
  inputs: z.array(QuantizedPort),
  outputs: z.array(QuantizedPort),
})
export type SourceDescription = z.infer<typeof SourceDescription>

const QuantizationRecord = z.object({
  formatVersion,
  ...SourceDescription.shape,
  ...FormResults.shape,
  /** Absent until the hub has admitted the file. */
  verdict: QuantizationVerdict.optional(),
})
export type QuantizationRecord = z.infer<typeof QuantizationRecord>

export function withRecord(onnx: Uint8Array, record: QuantizationRecord): Uint8Array {
  return withMetadata(
    onnx,
    RECORD_KEY,
    JSON.stringify(QuantizationRecord.parse({ ...record, formatVersion: 1 })),
  )
}

/** Returns undefined for any other file. Throws a ModelError if the entry is malformed or from a newer release. */
export function readRecord(file: Uint8Array): QuantizationRecord | undefined {
  const text = isSafetensors(file) ? undefined : tryCall(() => readMetadata(file, RECORD_KEY))
  if (text === undefined) return undefined
  const { data, error } = QuantizationRecord.safeParse(tryParseJson(text))
  if (data) return data
  throw new ModelError(`the model's metadata ${RECORD_KEY}: ${error.issues[0]?.message}`)
}

export function formatPort({ type, scale, zeroPoint = 0 }: QuantizedPort): string {
  if (scale === undefined) return type
  const ends = (type === 'int8' ? [-128, 127] : [0, 255]).map((end) =>
    Number((scale * (end - zeroPoint)).toPrecision(3)),
  )
  return `${type} with scale ${Number(scale.toPrecision(8))} and zero point ${zeroPoint} (${ends.join(' to ')})`
}
