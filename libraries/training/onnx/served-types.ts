/* The input and output types that can be served: those that the Open Inference Protocol can represent in JSON. */
export const SERVED_TYPES = [
  'float32',
  'float64',
  'int8',
  'int16',
  'int32',
  'int64',
  'uint8',
  'uint16',
  'uint32',
  'uint64',
  'bool',
  'string',
] as const

export type ServedType = (typeof SERVED_TYPES)[number]
