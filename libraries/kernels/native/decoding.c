// See decoding.h. Compiled once per instruction set. Interleaves several blocks to hide latency, because each token
// depends only on the previous token of the same block.
#include "decoding.h"

#include <stdlib.h>

#include "coded-integers.h"
#include "dequantizing.h"
#include "kernels.h"

#define INTERLEAVE 4

typedef struct {
  size_t count;
  token_stream tokens;
  bit_stream bits;
  uint8_t classes[BLOCK_LENGTH], taken[BLOCK_LENGTH];
} block;

typedef struct {
  coding how;
  block blocks[INTERLEAVE];
  coded_numbers numbers;
} workspace;

// Decodes tokens [first, end) of each block. Returns false on truncated input. `count` must be a constant.
INLINE bool decode_token_range(block *blocks, size_t count, const coding *how, size_t first, size_t end) {
  token_stream own[INTERLEAVE];
  for (size_t k = 0; k < count; k++) own[k] = blocks[k].tokens;
  for (size_t i = first; i < end;) {
    for (size_t stop = min_size(i + UNCHECKED, end); i < stop; i++) {
      for (size_t k = 0; k < count; k++) blocks[k].taken[i] = decode_token(own + k, how->table_of[blocks[k].classes[i]]);
    }
    for (size_t k = 0; k < count; k++) {
      if (own[k].at > own[k].end) return false;
    }
  }
  for (size_t k = 0; k < count; k++) blocks[k].tokens = own[k];
  return true;
}

// Only the last block may have fewer integers than the others.
static bool decode_tokens(block *blocks, size_t count, const coding *how) {
  size_t all = blocks[count - 1].count;
  bool taken = false;
  switch (count) {
    case 1: return decode_token_range(blocks, 1, how, 0, all);
    case 2: taken = decode_token_range(blocks, 2, how, 0, all); break;
    case 3: taken = decode_token_range(blocks, 3, how, 0, all); break;
    case INTERLEAVE: taken = decode_token_range(blocks, INTERLEAVE, how, 0, all);
  }
  for (size_t k = 0; taken && k < count; k++) taken = decode_token_range(blocks + k, 1, how, all, blocks[k].count);
  return taken;
}

static bool decode_numbers(block *one, const coding *how, uint32_t *numbers) {
  bit_stream own = one->bits;
  for (size_t i = 0; i < one->count;) {
    uint8_t largest = 0;
    for (size_t stop = min_size(i + UNCHECKED, one->count); i < stop; i++) {
      largest = one->taken[i] > largest ? one->taken[i] : largest;
      numbers[i] = decode_number(&own, one->taken[i], how->stored_bits[one->classes[i]]);
    }
    if (largest == NO_TOKEN || own.position > own.end) return false;
  }
  one->bits = own;
  return true;
}

static bool decode_blocks(workspace *work, const coded_blocks *coded, const quant_params *params, size_t start, float *into, size_t length) {
  part classified = {0}, filled = {0};
  block *blocks = work->blocks;
  if (!fill_coding(&work->how, coded->frequencies)) return false;
  for (size_t done = 0, index = 0; done < length;) {
    size_t count = 0;
    for (size_t ahead = done; count < INTERLEAVE && ahead < length; ahead += blocks[count++].count) {
      blocks[count].count = min_size(length - ahead, BLOCK_LENGTH);
      if (!classify(params, &classified, start + ahead, blocks[count].count, blocks[count].classes)) return false;
      if (!open_block(coded, index++, &blocks[count].tokens, &blocks[count].bits)) return false;
    }
    if (!decode_tokens(blocks, count, &work->how)) return false;
    for (size_t k = 0; k < count; done += blocks[k++].count) {
      dequantized values = {start + done, blocks[k].count, blocks[k].classes, work->numbers, into + done};
      if (!decode_numbers(blocks + k, &work->how, work->numbers) || !are_consumed(&blocks[k].tokens, &blocks[k].bits)) return false;
      if (!fill_values(&values, params, &filled)) return false;
    }
  }
  return true;
}

int DECODE_VALUES(VARIANT)(const coded_blocks *blocks, const quant_params *params, size_t start, float *into, size_t length) {
  workspace *work = malloc(sizeof *work);
  if (!work) return DECODING_OUT_OF_MEMORY;
  bool decoded = decode_blocks(work, blocks, params, start, into, length);
  free(work);
  return decoded ? DECODED : DECODING_INVALID;
}

static bool decode_single_class(workspace *work, const coded_blocks *coded, uint8_t class, int32_t *into, size_t length) {
  block *one = work->blocks;
  if (class > ZERO_CLASS || !fill_coding(&work->how, coded->frequencies)) return false;
  if (!open_block(coded, 0, &one->tokens, &one->bits)) return false;
  memset(one->classes, class, sizeof one->classes);
  for (size_t done = 0; done < length; done += one->count) {
    one->count = min_size(length - done, BLOCK_LENGTH);
    if (!decode_tokens(one, 1, &work->how) || !decode_numbers(one, &work->how, work->numbers)) return false;
    for (size_t i = 0; i < one->count; i++) into[done + i] = zigzag_decode(work->numbers[i]);
  }
  return are_consumed(&one->tokens, &one->bits);
}

int DECODE_INTEGERS(VARIANT)(const coded_blocks *blocks, uint8_t class, int32_t *into, size_t length) {
  workspace *work = malloc(sizeof *work);
  if (!work) return DECODING_OUT_OF_MEMORY;
  bool decoded = decode_single_class(work, blocks, class, into, length);
  free(work);
  return decoded ? DECODED : DECODING_INVALID;
}
