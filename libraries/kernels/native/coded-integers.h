// Entropy decoding of an update's integers (see federation/codecs): rANS-coded tokens plus raw bits. Included by
// decoding.c, which is compiled once per instruction set.
#ifndef TRIBUTARY_CODED_INTEGERS_H
#define TRIBUTARY_CODED_INTEGERS_H

#include <stdint.h>
#include <string.h>

#include "decoding.h"
#include "vectors.h"

#define PROBABILITY_BITS 12
#define TOTAL (1u << PROBABILITY_BITS)
#define LOWEST_STATE (1u << 23)
#define DIRECT_TOKENS 48
#define FIRST_SHIFTED_CLASS 14
// Magnitude class of integers that are always 0 and use no bits.
#define ZERO_CLASS 57
#define UNLIKELY(condition) __builtin_expect(condition, 0)
// Small enough that adding a few sizes cannot overflow size_t.
#define MAX_SIZE ((size_t)1 << 48)

INLINE bool is_size(double number) {
  return number >= 0 && number <= (double)MAX_SIZE;
}

// Marks the slots of an empty table.
#define NO_TOKEN 127

typedef struct {
  // Maps each slot to its token.
  uint8_t tokens[TOTAL];
  // Per token: the frequency in the upper 16 bits, the first slot in the lower 16.
  uint32_t ranges[NO_TOKEN + 1];
} token_table;

// The extra last table has a single token of probability 1, so decoding it consumes no input.
typedef struct {
  token_table tables[TABLES + 1];
  // Token table and raw bit count for each magnitude class.
  const token_table *table_of[ZERO_CLASS + 1];
  uint8_t stored_bits[ZERO_CLASS + 1];
} coding;

static bool fill_table(token_table *table, const uint16_t *frequencies) {
  uint32_t filled = 0;
  memset(table->tokens, NO_TOKEN, sizeof table->tokens);
  table->ranges[NO_TOKEN] = 1u << 16;
  for (uint32_t token = 0; token < TOKENS; token++) {
    uint32_t frequency = frequencies[token];
    if (frequency > TOTAL - filled) return false;
    memset(table->tokens + filled, (int)token, frequency);
    table->ranges[token] = frequency << 16 | filled;
    filled += frequency;
  }
  return filled == TOTAL || filled == 0;
}

static bool fill_coding(coding *into, const uint16_t *frequencies) {
  const uint16_t certain[TOKENS] = {TOTAL};
  for (size_t table = 0; table <= TABLES; table++) {
    if (!fill_table(into->tables + table, table < TABLES ? frequencies + table * TOKENS : certain)) return false;
  }
  for (uint32_t class = 0; class < ZERO_CLASS; class++) {
    bool is_shifted = class >= FIRST_SHIFTED_CLASS;
    into->table_of[class] = into->tables + (is_shifted ? FIRST_SHIFTED_CLASS + (class & 1) : class);
    into->stored_bits[class] = (uint8_t)(is_shifted ? (class - FIRST_SHIFTED_CLASS + 2) / 2 : 0);
  }
  into->table_of[ZERO_CLASS] = into->tables + TABLES;
  into->stored_bits[ZERO_CLASS] = 0;
  return true;
}

// Each block has two streams: rANS-coded tokens and raw bits.
typedef struct {
  const uint8_t *at, *end;
  // Invariant: LOWEST_STATE <= state < LOWEST_STATE * 256.
  uint32_t state;
} token_stream;

typedef struct {
  const uint8_t *bytes;
  uint64_t position, end;
} bit_stream;

static bool open_block(const coded_blocks *blocks, size_t index, token_stream *tokens, bit_stream *bits) {
  if (index >= blocks->count) return false;
  double first = index ? blocks->ends[index - 1] : 0, last = blocks->ends[index];
  if (!is_size(first) || !is_size(last) || last < first || (size_t)last + SPARE_BYTES > blocks->byte_count) return false;
  const uint8_t *at = blocks->bytes + (size_t)first, *end = blocks->bytes + (size_t)last;
  uint64_t coded = 0;
  for (int shift = 0;; shift += 7) {
    if (at == end || shift > 28) return false;
    coded |= (uint64_t)(*at & 0x7f) << shift;
    if (*at++ < 0x80) break;
  }
  if (coded < 4 || coded > (uint64_t)(end - at)) return false;
  uint32_t state = (uint32_t)at[0] << 24 | (uint32_t)at[1] << 16 | (uint32_t)at[2] << 8 | at[3];
  *tokens = (token_stream){at + 4, at + coded, state};
  *bits = (bit_stream){at + coded, 0, 8 * ((uint64_t)(end - at) - coded)};
  return state >= LOWEST_STATE && state < LOWEST_STATE << 8;
}

static bool are_consumed(const token_stream *tokens, const bit_stream *bits) {
  uint64_t used = (bits->position + 7) / 8;
  if (tokens->at != tokens->end || tokens->state != LOWEST_STATE || 8 * used != bits->end) return false;
  return bits->position % 8 == 0 || bits->bytes[used - 1] >> bits->position % 8 == 0;
}

// Integers decoded between end-of-stream checks. Each uses at most 2 bytes and 53 bits, so over-reads fit SPARE_BYTES.
#define UNCHECKED 64

INLINE uint8_t decode_token(token_stream *from, const token_table *table) {
  uint32_t slot = from->state & (TOTAL - 1), token = table->tokens[slot], range = table->ranges[token];
  uint32_t state = (range >> 16) * (from->state >> PROBABILITY_BITS) + slot - (range & 0xffff);
  // The state is at least 2^11, so renormalizing it to LOWEST_STATE needs at most two bytes.
  uint32_t missing = ((uint32_t)__builtin_clz(state) - 1) & 24;
  uint32_t next = (uint32_t)from->at[0] << 8 | from->at[1];
  from->state = (uint32_t)(((uint64_t)state << 16 | next) >> (16 - missing));
  from->at += missing / 8;
  return (uint8_t)token;
}

// Combines a token with its raw bits into the coded number.
INLINE uint32_t decode_number(bit_stream *from, uint32_t token, uint32_t stored_bits) {
  uint64_t stored;
  memcpy(&stored, from->bytes + from->position / 8, sizeof stored);
  stored >>= from->position % 8;
  if (UNLIKELY(token >= DIRECT_TOKENS)) {
    uint32_t length = (token - DIRECT_TOKENS) % 32;
    token = (uint32_t)(stored & ((1ull << length) - 1)) + (1u << length) + DIRECT_TOKENS - 1;
    stored >>= length;
    from->position += length;
  }
  from->position += stored_bits;
  return token << stored_bits | (uint32_t)(stored & ((1ull << stored_bits) - 1));
}

#endif
