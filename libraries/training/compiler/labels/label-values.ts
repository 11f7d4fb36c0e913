/* Emits the conversions between the raw labels that nodes feed and the values that a loss compares. */
import type { GraphBuilder } from '../../graph/builder.ts'
import type { Label } from '../../manifest.ts'
import type { Supervision } from './supervision.ts'

/** Returns a bool tensor that is true where a label does not count: at -1 (int32) or NaN (float32). */
export function emitIgnored(builder: GraphBuilder, labels: string, type: Label['type']): string {
  if (type === 'float32') return builder.add('IsNaN', [labels])
  return builder.add('Equal', [labels, builder.constant({ type, shape: [], data: Int32Array.of(-1) })])
}

export function emitScaled(builder: GraphBuilder, raw: string, scale: Supervision['scale']): string {
  if (!scale) return raw
  return builder.add('Div', [
    builder.add('Sub', [raw, builder.scalar(scale.center)]),
    builder.scalar(scale.width),
  ])
}

export function emitRaw(builder: GraphBuilder, scaled: string, scale: Supervision['scale']): string {
  if (!scale) return scaled
  return builder.add('Add', [
    builder.add('Mul', [scaled, builder.scalar(scale.width)]),
    builder.scalar(scale.center),
  ])
}
