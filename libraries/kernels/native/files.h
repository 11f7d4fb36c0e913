// Reads and sums float32 files without going through JavaScript. The same slice of several files is read into a
// cache-sized buffer and accumulated from there.
#ifndef TRIBUTARY_FILES_H
#define TRIBUTARY_FILES_H

#include <stddef.h>
#include <stdint.h>

#include "kernels.h"

typedef struct {
  const int32_t *files;
  size_t count;
  // Byte offset of the first value in each file.
  size_t offset;
} file_list;

typedef struct {
  enum { FILES_READ, FILE_TRUNCATED, FILE_UNREADABLE } kind;
  size_t file;
  int error;
} file_failure;

// Reads `length` values of file k into row k of `rows`.
file_failure read_files(float *rows, size_t length, const file_list *list);

typedef struct {
  double *sums;
  size_t length;
  const double *weights;
  // Holds `capacity` values, which must be at least `length`.
  float *buffer;
  size_t capacity;
} file_sum;

// sums[i] += weights[k] * value i of file k, k ascending.
file_failure add_files(const file_sum *sum, const file_list *list, const kernel_table *kernels);

void describe_failure(const file_failure *failure, char *text, size_t size);

#endif
