// Batcher's odd-even merge sorting network for any number of inputs, pruned to the requested outputs. Comparators whose
// results are unused are removed, and those with one used result write only that result.
#ifndef TRIBUTARY_NETWORK_H
#define TRIBUTARY_NETWORK_H

#include <stddef.h>
#include <stdint.h>

enum { WRITES_LOW = 1, WRITES_HIGH = 2 };

typedef struct {
  uint32_t low, high;
  uint32_t writes;
} comparator;

typedef struct {
  comparator *comparators;
  size_t length;
} network;

// Builds a network that sorts rows [lo, hi). Returns -1 if out of memory. The caller frees `comparators`.
int make_network(network *made, size_t inputs, size_t lo, size_t hi);

#endif
