// See ../noise.ts, which this file follows operation by operation. Compiled once per instruction set. The loops have no
// branches, comparisons or calls into the math library, so that the compiler vectorizes them for every set.
#if defined(__AVX512F__) && !defined(__clang__)
// Arithmetic limits these loops, not memory, so the full registers are a quarter faster.
#pragma GCC target("prefer-vector-width=512")
#endif

#include "kernels.h"
#include "vectors.h"

#include <math.h>

// The normal numbers of a block stay in the L1 cache until they are added.
#define BLOCK 512

#define SIGN_BIT 0x8000000000000000u
// The bits of 2^52, of 1, and of a number just below the square root of 1/2.
#define TWO_TO_52 0x4330000000000000u
#define ONE 0x3ff0000000000000u
#define ROOT_OF_HALF 0x3fe6a09e00000000u

static const double LOGARITHM[] = {1.0 / 19, 1.0 / 17, 1.0 / 15, 1.0 / 13, 1.0 / 11, 1.0 / 9, 1.0 / 7, 1.0 / 5, 1.0 / 3, 1};
static const double SINE[] = {-1 / 121645100408832000.0, 1 / 355687428096000.0, -1 / 1307674368000.0, 1 / 6227020800.0,
                              -1 / 39916800.0,           1 / 362880.0,          -1 / 5040.0,          1 / 120.0,
                              -1 / 6.0,                  1};
static const double COSINE[] = {-1 / 6402373705728000.0, 1 / 20922789888000.0, -1 / 87178291200.0, 1 / 479001600.0,
                                -1 / 3628800.0,          1 / 40320.0,          -1 / 720.0,         1 / 24.0,
                                -1 / 2.0,                1};

INLINE uint64_t to_bits(double value) {
  uint64_t bits;
  memcpy(&bits, &value, sizeof bits);
  return bits;
}

INLINE double from_bits(uint64_t bits) {
  double value;
  memcpy(&value, &bits, sizeof value);
  return value;
}

// Exact below 2^52. Only AVX-512 and ARM convert vectors of 64-bit integers directly.
INLINE double from_integer(uint64_t integer) { return from_bits(integer | TWO_TO_52) - 0x1p52; }

INLINE double round_to_even(double value) {
  double shift = from_bits((to_bits(value) & SIGN_BIT) | TWO_TO_52);
  return (value + shift) - shift;
}

INLINE double evaluate(const double *c, double x) {
  double square = x * x;
  double odd = (((c[0] * square + c[2]) * square + c[4]) * square + c[6]) * square + c[8];
  double even = (((c[1] * square + c[3]) * square + c[5]) * square + c[7]) * square + c[9];
  return odd * x + even;
}

INLINE double read_uniform(const unsigned char *bytes) {
  uint64_t words;
  memcpy(&words, bytes, sizeof words);
  return (from_integer(words & 0xffffffffu) + (from_integer(words >> 32) + 0.5) * 0x1p-32) * 0x1p-32;
}

INLINE double logarithm(double value) {
  uint64_t biased = (to_bits(value) + (ONE - ROOT_OF_HALF)) >> 52;
  double mantissa = from_bits(to_bits(value) - (biased << 52) + ONE);
  double ratio = (mantissa - 1) / (mantissa + 1);
  return (from_integer(biased) - 1023) * 0.6931471805599453 + 2 * ratio * evaluate(LOGARITHM, ratio * ratio);
}

// Short loops let the processor overlap the long chains of several iterations.
static void fill_normals(double *restrict normals, const unsigned char *restrict random, size_t pairs) {
  double radii[BLOCK / 2], turns[BLOCK / 2];
  for (size_t i = 0; i < pairs; i++) {
    radii[i] = read_uniform(random + 16 * i);
    turns[i] = read_uniform(random + 16 * i + 8);
  }
  for (size_t i = 0; i < pairs; i++) radii[i] = -2 * logarithm(radii[i]);
  for (size_t i = 0; i < pairs; i++) {
    double radius = sqrt(radii[i]);
    double halves = 2 * turns[i];
    double whole = (halves + 0x1p52) - 0x1p52;
    double angle = (halves - whole) * 3.141592653589793;
    double signed_radius = radius * (1 - 2 * whole * (2 - whole));
    normals[2 * i] = signed_radius * evaluate(COSINE, angle * angle);
    normals[2 * i + 1] = signed_radius * (angle * evaluate(SINE, angle * angle));
  }
}

int NOISY_MEAN(VARIANT)(float *values, double *sums, const unsigned char *random, noise_grid grid, size_t length);

int NOISY_MEAN(VARIANT)(float *values, double *sums, const unsigned char *random, noise_grid grid, size_t length) {
  double normals[BLOCK];
  const double steps_per_unit = 1 / grid.spacing, factor = grid.spacing / grid.divisor;
  // Its sign bit is set once a magnitude exceeds 2^52 or is not a number.
  uint64_t excess = 0;
  for (size_t start = 0; start < length; start += BLOCK) {
    size_t count = length - start < BLOCK ? length - start : BLOCK;
    fill_normals(normals, random + 8 * start, (count + 1) / 2);
    for (size_t i = 0; i < count; i++) {
      double steps = (sums[start + i] + (double)values[start + i]) * steps_per_unit;
      excess |= TWO_TO_52 - (to_bits(steps) & ~SIGN_BIT);
      values[start + i] = (float)((round_to_even(steps) + round_to_even(grid.deviation * normals[i])) * factor);
      sums[start + i] = 0;
    }
  }
  return (excess & SIGN_BIT) == 0;
}
