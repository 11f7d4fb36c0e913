// Dequantization (see federation/codecs): derives each integer's magnitude class from its row and column, and converts
// it to a float. Included by decoding.c, which is compiled once per instruction set.
#ifndef TRIBUTARY_DEQUANTIZING_H
#define TRIBUTARY_DEQUANTIZING_H

#include "coded-integers.h"

// UNIT_CLASS is the class with expected magnitude 1. ZERO_LEVEL marks an all-zero row or column.
#define UNIT_CLASS 8
#define ZERO_LEVEL (-128)
#define MAXIMUM_RANK 32

INLINE size_t min_size(size_t a, size_t b) {
  return a < b ? a : b;
}

typedef struct {
  size_t offset, rows, columns, rank;
  double step;
  // Row levels, then column levels if there is more than one row.
  const int8_t *levels;
  // The left factor (row-major) and the transposed right factor, or the raw values if `is_exact`.
  const float *numbers;
  bool is_exact;
} coded_matrix;

static bool read_matrix(const quant_params *params, size_t index, coded_matrix *matrix) {
  const double *fields = params->matrices + index * MATRIX_FIELDS;
  for (size_t field = 0; field < MATRIX_FIELDS; field++) {
    if (field != MATRIX_RANK && field != MATRIX_STEP && !is_size(fields[field])) return false;
  }
  bool is_exact = fields[MATRIX_RANK] == -1;
  if (!is_exact && !(fields[MATRIX_RANK] >= 0 && fields[MATRIX_RANK] <= MAXIMUM_RANK)) return false;
  size_t rows = (size_t)fields[MATRIX_ROWS], columns = (size_t)fields[MATRIX_COLUMNS], length;
  if (__builtin_mul_overflow(rows, columns, &length) || length > MAX_SIZE) return false;
  size_t rank = is_exact ? 0 : (size_t)fields[MATRIX_RANK];
  size_t levels = (size_t)fields[MATRIX_LEVELS], needed_levels = rows + (rows > 1 ? columns : 0);
  size_t numbers = (size_t)fields[MATRIX_NUMBERS], needed_numbers = is_exact ? length : rank * (rows + columns);
  if (levels + needed_levels > params->level_count) return false;
  if (numbers + needed_numbers > (is_exact ? params->exact_count : params->factor_count)) return false;
  const float *found = is_exact ? params->exact : params->factors;
  *matrix = (coded_matrix){(size_t)fields[MATRIX_OFFSET], rows, columns, rank, fields[MATRIX_STEP],
                           params->levels + levels, found + numbers, is_exact};
  return true;
}

// A contiguous range of matrix elements that either covers every column or stays within one row.
typedef struct {
  coded_matrix matrix;
  // Index of the next matrix.
  size_t next;
  size_t first, end;
} part;

// Advances `it` to the part that starts at value `position`. Zero-initialize `it` before the first call.
static bool next_part(const quant_params *params, size_t position, size_t end, part *it) {
  while (position >= it->matrix.offset + it->matrix.rows * it->matrix.columns) {
    if (it->next == params->matrix_count || !read_matrix(params, it->next++, &it->matrix)) return false;
  }
  if (position < it->matrix.offset) return false;
  it->first = position - it->matrix.offset;
  it->end = min_size(it->matrix.rows * it->matrix.columns, end - it->matrix.offset);
  size_t columns = it->matrix.columns;
  if (it->end - it->first < columns) it->end = min_size(it->end, (it->first / columns + 1) * columns);
  return true;
}

static void classify_row(int row, const int8_t *columns, uint8_t *classes, size_t count) {
  for (size_t i = 0; i < count; i++) {
    int column = columns ? columns[i] : 0;
    int class = ((row + column) >> 1) + UNIT_CLASS;
    class = class < 0 ? 0 : class >= ZERO_CLASS ? ZERO_CLASS - 1 : class;
    classes[i] = (uint8_t)(row == ZERO_LEVEL || column == ZERO_LEVEL ? ZERO_CLASS : class);
  }
}

static void classify_part(const part *it, uint8_t *classes) {
  const coded_matrix *matrix = &it->matrix;
  const int8_t *columns = matrix->rows > 1 ? matrix->levels + matrix->rows : NULL;
  for (size_t at = it->first, next; at < it->end; at = next) {
    size_t row = at / matrix->columns;
    next = min_size((row + 1) * matrix->columns, it->end);
    classify_row(matrix->levels[row], columns ? columns + at % matrix->columns : NULL, classes + (at - it->first), next - at);
  }
}

// Computes the classes of values [start, start + count). `it` is the previous part, or zeroed on the first call.
static bool classify(const quant_params *params, part *it, size_t start, size_t count, uint8_t *classes) {
  for (size_t done = 0; done < count; done += it->end - it->first) {
    if (!next_part(params, start + done, start + count, it)) return false;
    classify_part(it, classes + done);
  }
  return true;
}

// Columns decoded together, chosen so that their slice of the right factor stays in the L1 cache.
#define PANEL 128
// Number of vector registers used as prediction accumulators.
#define SUMS 8

typedef struct {
  size_t first, count;
  double right[MAXIMUM_RANK][PANEL];
} panel;

static void fill_panel(panel *columns, const coded_matrix *matrix, size_t first) {
  const float *right = matrix->numbers + matrix->rows * matrix->rank + first;
  columns->first = first;
  columns->count = min_size(PANEL, matrix->columns - first);
  for (size_t k = 0; k < matrix->rank; k++, right += matrix->columns) {
    size_t i = 0;
    for (; i < columns->count; i++) columns->right[k][i] = (double)right[i];
    for (; i < PANEL; i++) columns->right[k][i] = 0;
  }
}

// Predicts a row from the low-rank factors. Sums from 0 in rank order; float32 products are exact in float64.
static void predict(const float *left, size_t rank, const panel *columns, double *into) {
  for (size_t i = 0; i < columns->count; i += SUMS * WIDTH) {
    doubles sums[SUMS];
    for (size_t j = 0; j < SUMS; j++) sums[j] = (doubles){0};
    for (size_t k = 0; k < rank; k++) {
      doubles factor = (double)left[k] - (doubles){0};
      const unaligned_doubles *right = (const unaligned_doubles *)(columns->right[k] + i);
      for (size_t j = 0; j < SUMS; j++) sums[j] = FUSED_PRODUCT(factor, right[j], sums[j]);
    }
    for (size_t j = 0; j < SUMS; j++) *(unaligned_doubles *)(into + i + j * WIDTH) = sums[j];
  }
}

// Subtractive dither. Must match federation/codecs.
INLINE double dither_at(uint32_t seed, uint32_t index) {
  uint32_t z = seed + index * 0x9e3779b9u;
  z = (z ^ z >> 16) * 0x21f0aaadu;
  z = (z ^ z >> 15) * 0x735a2d97u;
  return (double)(int32_t)(z ^ z >> 15) * 0x1p-32;
}

// Zigzag-coded integers of one block: 0, -1, 1, -2, … are stored as 0, 1, 2, 3, …
typedef uint32_t coded_numbers[BLOCK_LENGTH];

INLINE int32_t zigzag_decode(uint32_t number) {
  return (int32_t)(number >> 1 ^ -(number & 1));
}

// Inputs and output for dequantizing one block.
typedef struct {
  size_t start, count;
  const uint8_t *classes;
  const uint32_t *numbers;
  float *values;
} dequantized;

// Dequantizes elements [first, end) of the part, which must be in a single row.
static void dequantize(const part *it, const dequantized *one, uint32_t seed, size_t first, size_t end, const double *predicted) {
  size_t position = it->matrix.offset + first;
  const uint32_t *numbers = one->numbers + (position - one->start);
  const uint8_t *classes = one->classes + (position - one->start);
  float *into = one->values + (position - one->start);
  double step = it->matrix.step;
  uint32_t count = (uint32_t)(end - first);
  for (uint32_t i = 0; i < count; i++) {
    double rest = ((double)zigzag_decode(numbers[i]) - dither_at(seed, (uint32_t)position + i)) * step;
    into[i] = (float)(rest + predicted[i]);
  }
  for (uint32_t i = 0; i < count; i++) {
    uint32_t bits;
    memcpy(&bits, into + i, sizeof bits);
    bits = classes[i] == ZERO_CLASS ? 0 : bits;
    memcpy(into + i, &bits, sizeof bits);
  }
}

static void fill_columns(const part *it, const dequantized *one, uint32_t seed, const panel *columns) {
  const coded_matrix *matrix = &it->matrix;
  for (size_t row = it->first / matrix->columns; row * matrix->columns < it->end; row++) {
    double predicted[PANEL];
    size_t start = row * matrix->columns + columns->first;
    size_t first = start > it->first ? start : it->first, end = min_size(start + columns->count, it->end);
    if (first >= end) continue;
    predict(matrix->numbers + row * matrix->rank, matrix->rank, columns, predicted);
    dequantize(it, one, seed, first, end, predicted + (first - start));
  }
}

static bool are_finite(const float *values, size_t count) {
  uint32_t largest = 0;
  for (size_t i = 0; i < count; i++) {
    uint32_t bits;
    memcpy(&bits, values + i, sizeof bits);
    bits &= 0x7fffffff;
    largest = bits > largest ? bits : largest;
  }
  return largest < 0x7f800000;
}

// Returns false if a value is not finite.
static bool fill_values(const dequantized *one, const quant_params *params, part *it) {
  for (size_t done = 0; done < one->count; done += it->end - it->first) {
    if (!next_part(params, one->start + done, one->start + one->count, it)) return false;
    const coded_matrix *matrix = &it->matrix;
    if (matrix->is_exact) {
      memcpy(one->values + done, matrix->numbers + it->first, (it->end - it->first) * sizeof *one->values);
      continue;
    }
    // Visit only this part's columns, because one row may span thousands of blocks.
    size_t length = it->end - it->first, column = length < matrix->columns ? it->first % matrix->columns : 0;
    for (size_t first = column; first < column + min_size(length, matrix->columns); first += PANEL) {
      panel columns;
      fill_panel(&columns, matrix, first);
      fill_columns(it, one, params->seed, &columns);
    }
  }
  return are_finite(one->values, one->count);
}

#endif
