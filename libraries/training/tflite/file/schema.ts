/* The parts of TensorFlow Lite's schema.fbs (version 3) that Tributary uses. A name's position is its number there. */

export const OPERATOR_NAMES: readonly string[] = (
  'ADD AVERAGE_POOL_2D CONCATENATION CONV_2D DEPTHWISE_CONV_2D DEPTH_TO_SPACE DEQUANTIZE EMBEDDING_LOOKUP ' +
  'FLOOR FULLY_CONNECTED HASHTABLE_LOOKUP L2_NORMALIZATION L2_POOL_2D LOCAL_RESPONSE_NORMALIZATION ' +
  'LOGISTIC LSH_PROJECTION LSTM MAX_POOL_2D MUL RELU RELU_N1_TO_1 RELU6 RESHAPE RESIZE_BILINEAR RNN ' +
  'SOFTMAX SPACE_TO_DEPTH SVDF TANH CONCAT_EMBEDDINGS SKIP_GRAM CALL CUSTOM EMBEDDING_LOOKUP_SPARSE PAD ' +
  'UNIDIRECTIONAL_SEQUENCE_RNN GATHER BATCH_TO_SPACE_ND SPACE_TO_BATCH_ND TRANSPOSE MEAN SUB DIV SQUEEZE ' +
  'UNIDIRECTIONAL_SEQUENCE_LSTM STRIDED_SLICE BIDIRECTIONAL_SEQUENCE_RNN EXP TOPK_V2 SPLIT LOG_SOFTMAX ' +
  'DELEGATE BIDIRECTIONAL_SEQUENCE_LSTM CAST PRELU MAXIMUM ARG_MAX MINIMUM LESS NEG PADV2 GREATER ' +
  'GREATER_EQUAL LESS_EQUAL SELECT SLICE SIN TRANSPOSE_CONV SPARSE_TO_DENSE TILE EXPAND_DIMS EQUAL ' +
  'NOT_EQUAL LOG SUM SQRT RSQRT SHAPE POW ARG_MIN FAKE_QUANT REDUCE_PROD REDUCE_MAX PACK LOGICAL_OR ' +
  'ONE_HOT LOGICAL_AND LOGICAL_NOT UNPACK REDUCE_MIN FLOOR_DIV REDUCE_ANY SQUARE ZEROS_LIKE FILL FLOOR_MOD ' +
  'RANGE RESIZE_NEAREST_NEIGHBOR LEAKY_RELU SQUARED_DIFFERENCE MIRROR_PAD ABS SPLIT_V UNIQUE CEIL ' +
  'REVERSE_V2 ADD_N GATHER_ND COS WHERE RANK ELU REVERSE_SEQUENCE MATRIX_DIAG QUANTIZE MATRIX_SET_DIAG ' +
  'ROUND HARD_SWISH IF WHILE NON_MAX_SUPPRESSION_V4 NON_MAX_SUPPRESSION_V5 SCATTER_ND SELECT_V2 DENSIFY ' +
  'SEGMENT_SUM BATCH_MATMUL PLACEHOLDER_FOR_GREATER_OP_CODES CUMSUM CALL_ONCE BROADCAST_TO RFFT2D CONV_3D ' +
  'IMAG REAL COMPLEX_ABS HASHTABLE HASHTABLE_FIND HASHTABLE_IMPORT HASHTABLE_SIZE REDUCE_ALL ' +
  'CONV_3D_TRANSPOSE VAR_HANDLE READ_VARIABLE ASSIGN_VARIABLE BROADCAST_ARGS RANDOM_STANDARD_NORMAL ' +
  'BUCKETIZE RANDOM_UNIFORM MULTINOMIAL GELU DYNAMIC_UPDATE_SLICE RELU_0_TO_1 UNSORTED_SEGMENT_PROD ' +
  'UNSORTED_SEGMENT_MAX UNSORTED_SEGMENT_SUM ATAN2 UNSORTED_SEGMENT_MIN SIGN BITCAST BITWISE_XOR ' +
  'RIGHT_SHIFT STABLEHLO_LOGISTIC STABLEHLO_ADD STABLEHLO_DIVIDE STABLEHLO_MULTIPLY STABLEHLO_MAXIMUM ' +
  'STABLEHLO_RESHAPE STABLEHLO_CLAMP STABLEHLO_CONCATENATE STABLEHLO_BROADCAST_IN_DIM ' +
  'STABLEHLO_CONVOLUTION STABLEHLO_SLICE STABLEHLO_CUSTOM_CALL STABLEHLO_REDUCE STABLEHLO_ABS ' +
  'STABLEHLO_AND STABLEHLO_COSINE STABLEHLO_EXPONENTIAL STABLEHLO_FLOOR STABLEHLO_LOG STABLEHLO_MINIMUM ' +
  'STABLEHLO_NEGATE STABLEHLO_OR STABLEHLO_POWER STABLEHLO_REMAINDER STABLEHLO_RSQRT STABLEHLO_SELECT ' +
  'STABLEHLO_SUBTRACT STABLEHLO_TANH STABLEHLO_SCATTER STABLEHLO_COMPARE STABLEHLO_CONVERT ' +
  'STABLEHLO_DYNAMIC_SLICE STABLEHLO_DYNAMIC_UPDATE_SLICE STABLEHLO_PAD STABLEHLO_IOTA ' +
  'STABLEHLO_DOT_GENERAL STABLEHLO_REDUCE_WINDOW STABLEHLO_SORT STABLEHLO_WHILE STABLEHLO_GATHER ' +
  'STABLEHLO_TRANSPOSE DILATE STABLEHLO_RNG_BIT_GENERATOR REDUCE_WINDOW STABLEHLO_COMPOSITE ' +
  'STABLEHLO_SHIFT_LEFT STABLEHLO_CBRT STABLEHLO_CASE'
).split(' ')

export const TYPE_NAMES: readonly string[] = (
  'float32 float16 int32 uint8 int64 string bool int16 complex64 int8 float64 complex128 uint64 resource variant ' +
  'uint32 uint16 int4 bfloat16 int2 uint4 float8_e4m3fn float8_e5m2'
).split(' ')

export const ELEMENT_BYTES = { float32: 4, int32: 4, int64: 8, uint8: 1, bool: 1 } as const
export type TensorType = keyof typeof ELEMENT_BYTES

export const IDENTIFIER = 'TFL3'
export const SCHEMA_VERSION = 3

/** The field ids of each table. */
export const MODEL = {
  version: 0,
  codes: 1,
  subgraphs: 2,
  description: 3,
  buffers: 4,
  metadata: 6,
  signatures: 7,
}
export const SUBGRAPH = { tensors: 0, inputs: 1, outputs: 2, operators: 3, name: 4 }
export const TENSOR = {
  shape: 0,
  type: 1,
  buffer: 2,
  name: 3,
  quantization: 4,
  isVariable: 5,
  sparsity: 6,
  signature: 7,
  hasRank: 8,
  externalBuffer: 10,
}
export const QUANTIZATION = { min: 0, max: 1, scale: 2, zeroPoint: 3, detailsType: 4, axis: 6 }
export const BUFFER = { data: 0, offset: 1, size: 2 }
export const OPERATOR = { code: 0, inputs: 1, outputs: 2, optionsType: 3, options: 4 }
export const CODE = { deprecatedCode: 0, customCode: 1, version: 2, code: 3 }
export const METADATA = { name: 0, buffer: 1 }
export const SIGNATURE = { inputs: 0, outputs: 1, key: 2 }
export const TENSOR_MAP = { name: 0, tensor: 1 }

export type OptionKind = 'byte' | 'int' | 'float' | 'ints'

export interface OptionsTable {
  /** The member of the union BuiltinOptions. */
  readonly type: number
  /** In the order of their ids. */
  readonly fields: readonly { readonly name: string; readonly kind: OptionKind; readonly fallback: number }[]
}

/** @param fields each is NAME:KIND, followed by :DEFAULT unless that is 0 */
function table(type: number, fields: string): OptionsTable {
  const parse = (field: string): OptionsTable['fields'][number] => {
    const [name = '', kind, fallback = 0] = field.split(':')
    return { name, kind: kind as OptionKind, fallback: Number(fallback) }
  }
  return { type, fields: fields.split(' ').map(parse) }
}

const WINDOW = 'padding:byte strideW:int strideH:int'
const DILATION = 'dilationW:int:1 dilationH:int:1'
const POOL = table(5, `${WINDOW} filterW:int filterH:int activation:byte`)
const REDUCER = table(27, 'keepDims:byte')
const REDUCERS = ['MEAN', 'SUM', 'REDUCE_MAX', 'REDUCE_MIN', 'REDUCE_PROD', 'REDUCE_ANY', 'REDUCE_ALL']

/** The other supported operators have empty options. */
export const OPTIONS: Readonly<Record<string, OptionsTable>> = {
  CONV_2D: table(1, `${WINDOW} activation:byte ${DILATION} biasType:byte`),
  DEPTHWISE_CONV_2D: table(2, `${WINDOW} multiplier:int activation:byte ${DILATION}`),
  TRANSPOSE_CONV: table(49, `${WINDOW} activation:byte biasType:byte`),
  AVERAGE_POOL_2D: POOL,
  MAX_POOL_2D: POOL,
  FULLY_CONNECTED: table(8, 'activation:byte weightsFormat:byte keepDims:byte asymmetric:byte biasType:byte'),
  BATCH_MATMUL: table(101, 'adjointX:byte adjointY:byte asymmetric:byte'),
  SOFTMAX: table(9, 'beta:float'),
  CONCATENATION: table(10, 'axis:int activation:byte'),
  ADD: table(11, 'activation:byte potScale:byte:1'),
  SUB: table(28, 'activation:byte potScale:byte:1'),
  MUL: table(21, 'activation:byte'),
  DIV: table(29, 'activation:byte'),
  L2_NORMALIZATION: table(12, 'activation:byte'),
  RESHAPE: table(17, 'shape:ints'),
  SQUEEZE: table(30, 'axes:ints'),
  STRIDED_SLICE: table(
    32,
    'beginMask:int endMask:int ellipsisMask:int newAxisMask:int shrinkMask:int offset:byte',
  ),
  ...Object.fromEntries(REDUCERS.map((name) => [name, REDUCER])),
  GATHER: table(23, 'axis:int batchDims:int'),
  PACK: table(59, 'count:int axis:int'),
  UNPACK: table(64, 'count:int axis:int'),
  SPLIT: table(35, 'count:int'),
  SPLIT_V: table(79, 'count:int'),
  RESIZE_BILINEAR: table(15, 'oldHeight:int oldWidth:int alignCorners:byte halfPixel:byte'),
  RESIZE_NEAREST_NEIGHBOR: table(74, 'alignCorners:byte halfPixel:byte'),
  LEAKY_RELU: table(75, 'alpha:float'),
  GELU: table(116, 'approximate:byte'),
  CAST: table(37, 'from:byte to:byte'),
  MIRROR_PAD: table(77, 'mode:byte'),
  SHAPE: table(55, 'type:byte'),
  ARG_MAX: table(40, 'type:byte'),
}
