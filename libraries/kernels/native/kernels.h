// Function table of the native kernels. kernels.c is compiled once per instruction set, each time with a different
// VARIANT, and addon.c exports the tables that the CPU supports. All variants follow ../kernels.ts bit for bit.
#ifndef TRIBUTARY_KERNELS_H
#define TRIBUTARY_KERNELS_H

#include <stddef.h>
#include <stdint.h>

#include "decoding.h"

// Number of float64 partial sums. Value i is added to lane i % LANES, as specified in ../kernels.ts.
#define LANES 8
// addGram reduces its lanes after this many values.
#define GRAM_BLOCK 1024

// Words per elementwise instruction: opcode, result, left operand, right operand (see ../elementwise.ts).
#define INSTRUCTION_WORDS 4
enum { ADD, SUB, MUL, DIV, SQRT, RELU, SIGN, COPY, OPERATIONS };

// A validated program and its inputs.
typedef struct {
  const int32_t *code;
  size_t instructions, registers, vector_count, scalar_count;
  const float *scalars;
  float **vectors;
} elementwise_job;

// See NoiseGrid in ../noise.ts.
typedef struct {
  double spacing, deviation, divisor;
} noise_grid;

typedef struct {
  const char *name;
  // sums[i] += weights[k] * updates[k][i], k ascending.
  void (*accumulate)(double *sums, const float *const *updates, const double *weights, size_t count, size_t length);
  // gram[k * count + l] += updates[k] . updates[l]. Returns 0, or -1 if out of memory.
  int (*add_gram)(double *gram, const float *const *updates, size_t count, size_t length);
  // out[i] = mean of positions [lo, hi) of the sorted updates[.][i]. Returns 0, or -1 if out of memory.
  int (*sorted_mean)(float *out, const float *const *updates, size_t count, size_t length, size_t lo, size_t hi);
  // out[i] = mean of the `nearest` values of updates[.][i] closest to their median. Returns 0, or -1 if out of memory.
  int (*mean_around_median)(float *out, const float *const *updates, size_t count, size_t length, size_t nearest);
  // lanes[(position + i) % LANES] += values[i]^2; values need no alignment.
  void (*add_squares)(double *lanes, const unsigned char *values, size_t length, size_t position);
  // Runs the program on elements [start, end). Returns 0, or -1 if out of memory.
  int (*run_elementwise)(const elementwise_job *job, size_t start, size_t end);
  // out[i] = base[i] + sums[i] / divisor, in double, rounded to float.
  void (*add_mean)(float *out, const float *base, const double *sums, double divisor, size_t length);
  // values[i] = (sums[i] + values[i] + noise) / divisor, and sums[i] = 0. Returns 0 if a sum does not fit the grid.
  int (*take_noisy_mean)(float *values, double *sums, const unsigned char *random, noise_grid grid, size_t length);
  // Decodes values from `start`, which must be at a block boundary. Returns DECODED or an error code.
  int (*decode_values)(const coded_blocks *blocks, const quant_params *params, size_t start, float *into, size_t length);
  // Decodes one block of integers that share a magnitude class. Returns DECODED or an error code.
  int (*decode_integers)(const coded_blocks *blocks, uint8_t class, int32_t *into, size_t length);
} kernel_table;

#define JOIN(a, b) a##b
#define JOINED(a, b) JOIN(a, b)
// Per-variant symbol name of the function in elementwise.c.
#define ELEMENTWISE(variant) JOINED(variant, _elementwise)
// Per-variant symbol name of the function in noise.c.
#define NOISY_MEAN(variant) JOINED(variant, _take_noisy_mean)
// Per-variant symbol names of the functions in decoding.c.
#define DECODE_VALUES(variant) JOINED(variant, _decode_values)
#define DECODE_INTEGERS(variant) JOINED(variant, _decode_integers)

extern const kernel_table kernels_baseline;
#if defined(__x86_64__)
extern const kernel_table kernels_avx2;
extern const kernel_table kernels_avx512;
#endif

#endif
