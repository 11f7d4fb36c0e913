// Decodes quantized updates, bit-identical to the TypeScript decoder in federation/codecs. The input is untrusted, and
// no input causes an access outside the given arrays. An invalid encoding returns DECODING_INVALID; the caller then
// runs the TypeScript decoder to get an error message.
#ifndef TRIBUTARY_DECODING_H
#define TRIBUTARY_DECODING_H

#include <stddef.h>
#include <stdint.h>

// Values per block, number of frequency tables, and tokens per table. Must match federation/codecs.
#define BLOCK_LENGTH 16384
#define TABLES 16
#define TOKENS 80
// Padding after the last block that the decoder may over-read (see ../kernels.ts).
#define SPARE_BYTES 512

enum { DECODED, DECODING_INVALID, DECODING_OUT_OF_MEMORY };

// Consecutive encoded blocks. Block k ends at ends[k].
typedef struct {
  const uint8_t *bytes;
  size_t byte_count;
  const double *ends;
  size_t count;
  // TABLES * TOKENS entries.
  const uint16_t *frequencies;
} coded_blocks;

// Fields of a matrix (../kernels.ts).
enum { MATRIX_OFFSET, MATRIX_ROWS, MATRIX_COLUMNS, MATRIX_RANK, MATRIX_STEP, MATRIX_LEVELS, MATRIX_NUMBERS, MATRIX_FIELDS };

// Parameters for dequantizing an update (CodedUpdate in ../kernels.ts).
typedef struct {
  const double *matrices;
  size_t matrix_count;
  const int8_t *levels;
  size_t level_count;
  const float *factors;
  size_t factor_count;
  const float *exact;
  size_t exact_count;
  uint32_t seed;
} quant_params;

#endif
