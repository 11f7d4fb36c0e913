// Kernels of boosted trees; boosting.ts specifies them. Trees come from the hub, so every index is checked.
#include "boosting.h"

#include <math.h>
#include <stdint.h>
#include <stdlib.h>

enum { SQUARED, LOGISTIC, SOFTMAX };
enum { SPLIT_WORDS = 3, MAX_LEVELS = 8, CHUNK = 256 };

typedef uint32_t sums __attribute__((vector_size(16), aligned(4)));

typedef struct {
  void *data;
  size_t length;
} array;

static bool get_values(napi_env env, napi_callback_info info, size_t wanted, napi_value *values) {
  size_t count = wanted;
  if (napi_get_cb_info(env, info, &count, values, NULL, NULL) == napi_ok && count == wanted) return true;
  throw_range(env, "wrong number of arguments");
  return false;
}

static bool get_typed(napi_env env, napi_value value, napi_typedarray_type type, array *found) {
  return get_array(env, value, type, &found->data, &found->length);
}

static bool get_field(napi_env env, napi_value object, const char *name, napi_typedarray_type type, array *found) {
  napi_value value;
  return napi_get_named_property(env, object, name, &value) == napi_ok && get_typed(env, value, type, found);
}

static bool get_number(napi_env env, napi_value object, const char *name, double *number) {
  napi_value value;
  if (napi_get_named_property(env, object, name, &value) == napi_ok && napi_get_value_double(env, value, number) == napi_ok &&
      isfinite(*number)) {
    return true;
  }
  throw_range(env, "a field of the job is not a finite number");
  return false;
}

// Whether the values start at 0, do not fall, and end at `end` or below.
static bool ascends(array positions, size_t end) {
  const int32_t *values = positions.data;
  if (positions.length < 2 || values[0] != 0) return false;
  for (size_t i = 1; i < positions.length; i++) {
    if (values[i] < values[i - 1]) return false;
  }
  return (size_t)values[positions.length - 1] <= end;
}

static napi_value find_bins(napi_env env, napi_callback_info info) {
  napi_value values[4];
  array cells, numbers, edges, starts;
  if (!get_values(env, info, 4, values) || !get_typed(env, values[0], napi_uint16_array, &cells) ||
      !get_typed(env, values[1], napi_float32_array, &numbers) || !get_typed(env, values[2], napi_float32_array, &edges) ||
      !get_typed(env, values[3], napi_int32_array, &starts)) {
    return NULL;
  }
  if (!ascends(starts, edges.length) || cells.length != numbers.length) return throw_range(env, "the edges or the cells do not fit");
  const size_t width = starts.length - 1, rows = cells.length / width;
  const int32_t *start = starts.data;
  // The searches of a chunk advance together, so that none waits for its own previous step.
  for (size_t first = 0; first < rows; first += CHUNK) {
    const size_t count = rows - first < CHUNK ? rows - first : CHUNK;
    for (size_t feature = 0; feature < width; feature++) {
      const float *edge = (const float *)edges.data + start[feature];
      const uint32_t total = (uint32_t)(start[feature + 1] - start[feature]);
      float value[CHUNK];
      uint32_t low[CHUNK] = {0};
      for (size_t i = 0; i < count; i++) value[i] = ((const float *)numbers.data)[(first + i) * width + feature];
      for (uint32_t left = total + 1; left > 1; left -= left / 2) {
        const uint32_t half = left / 2;
        for (size_t i = 0; i < count; i++) low[i] += half & -(uint32_t)(edge[low[i] + half - 1] <= value[i]);
      }
      uint16_t *cell = (uint16_t *)cells.data + first * width + feature;
      for (size_t i = 0; i < count; i++) cell[i * width] = (uint16_t)(isnan(value[i]) ? total + 1 : low[i]);
    }
  }
  return NULL;
}

static napi_value find_leaves(napi_env env, napi_callback_info info) {
  napi_value values[4];
  array leaves, cells, splits;
  size_t levels;
  if (!get_values(env, info, 4, values) || !get_typed(env, values[0], napi_uint8_array, &leaves) ||
      !get_typed(env, values[1], napi_uint16_array, &cells) || !get_typed(env, values[2], napi_int32_array, &splits) ||
      !get_size(env, values[3], &levels) || leaves.length == 0) {
    return NULL;
  }
  const size_t width = cells.length / leaves.length;
  if (levels > MAX_LEVELS || splits.length < ((1u << levels) - 1) * SPLIT_WORDS) return throw_range(env, "the tree has fewer levels");
  const int32_t *split = splits.data;
  for (size_t node = 0; node < (1u << levels) - 1; node++) {
    if ((uint32_t)split[node * SPLIT_WORDS] >= width) return throw_range(env, "a split names no feature");
  }
  uint8_t *restrict leaf = leaves.data;
  for (size_t row = 0; row < leaves.length; row++) leaf[row] = 0;
  for (size_t level = 0; level < levels; level++) {
    const int32_t *nodes = split + ((1u << level) - 1) * SPLIT_WORDS;
    const uint16_t *cell = cells.data;
    for (size_t row = 0; row < leaves.length; row++, cell += width) {
      const int32_t *node = nodes + leaf[row] * SPLIT_WORDS;
      const int32_t bin = cell[node[0]];
      leaf[row] = (uint8_t)(2 * leaf[row] + ((bin > node[1]) & (bin != node[2])));
    }
  }
  return NULL;
}

static napi_value add_leaves(napi_env env, napi_callback_info info) {
  napi_value values[4];
  array scores, leaves, numbers;
  size_t output;
  if (!get_values(env, info, 4, values) || !get_typed(env, values[0], napi_float32_array, &scores) ||
      !get_typed(env, values[1], napi_uint8_array, &leaves) || !get_typed(env, values[2], napi_float32_array, &numbers) ||
      !get_size(env, values[3], &output) || leaves.length == 0) {
    return NULL;
  }
  const size_t outputs = scores.length / leaves.length;
  if (output >= outputs) return throw_range(env, "the scores lack the output");
  const uint8_t *leaf = leaves.data;
  for (size_t row = 0; row < leaves.length; row++) {
    if (leaf[row] >= numbers.length) return throw_range(env, "a leaf has no value");
    ((float *)scores.data)[row * outputs + output] += ((const float *)numbers.data)[leaf[row]];
  }
  return NULL;
}

static inline double exponential(double x) {
  const double y = (x < -40 ? -40 : x) / 1024;
  double value = 1 + y * (1 + y * (0.5 + y * 0.16666666666666666));
  for (int step = 0; step < 10; step++) value *= value;
  return value;
}

static inline uint32_t mix(uint32_t bits) {
  bits = (bits ^ (bits >> 16)) * 0x85ebca6bu;
  bits = (bits ^ (bits >> 13)) * 0xc2b2ae35u;
  return bits ^ (bits >> 16);
}

// Turns scores into probabilities, in loops that the compiler can vectorize.
static void activate(int kind, double *restrict values, size_t rows, size_t outputs) {
  if (kind == LOGISTIC) {
    for (size_t i = 0; i < rows * outputs; i++) {
      const double power = exponential(-fabs(values[i]));
      values[i] = (values[i] < 0 ? power : 1) / (1 + power);
    }
  }
  if (kind != SOFTMAX) return;
  for (double *row = values; row < values + rows * outputs; row += outputs) {
    double largest = row[0];
    for (size_t k = 1; k < outputs; k++) largest = row[k] > largest ? row[k] : largest;
    for (size_t k = 0; k < outputs; k++) row[k] -= largest;
  }
  for (size_t i = 0; i < rows * outputs; i++) values[i] = exponential(values[i]);
  for (double *row = values; row < values + rows * outputs; row += outputs) {
    double total = 0;
    for (size_t k = 0; k < outputs; k++) total += row[k];
    for (size_t k = 0; k < outputs; k++) row[k] /= total;
  }
}

// floor() is a library call on the baseline of x64. Returns a value of 2^31 or more for what has no int32.
static inline int64_t round_down(double value) {
  if (!(fabs(value) < 4294967296.0)) return INT64_C(1) << 32;
  const int64_t whole = (int64_t)value;
  return whole - (value < (double)whole);
}

static napi_value compute_gradients(napi_env env, napi_callback_info info) {
  napi_value values[2], result;
  array gradients, base, scores, labels, weights;
  double kind, gradient_scale, hessian_scale, seed, bound = 0;
  if (!get_values(env, info, 2, values) || !get_typed(env, values[0], napi_int32_array, &gradients) ||
      !get_field(env, values[1], "base", napi_float32_array, &base) || !get_field(env, values[1], "scores", napi_float32_array, &scores) ||
      !get_field(env, values[1], "labels", napi_float32_array, &labels) ||
      !get_field(env, values[1], "weights", napi_float32_array, &weights) || !get_number(env, values[1], "kind", &kind) ||
      !get_number(env, values[1], "gradientScale", &gradient_scale) || !get_number(env, values[1], "hessianScale", &hessian_scale) ||
      !get_number(env, values[1], "seed", &seed)) {
    return NULL;
  }
  const size_t rows = weights.length, outputs = base.length, count = rows * outputs;
  const bool is_softmax = kind == SOFTMAX, is_squared = kind == SQUARED;
  if (outputs == 0 || scores.length != count || labels.length != (is_softmax ? rows : count) || gradients.length < 4 * count ||
      fabs(seed) > 9007199254740992.0) {
    return throw_range(env, "the scores, labels, weights and gradients have different numbers of rows");
  }
  double *predictions = malloc((count + 1) * sizeof *predictions);
  if (!predictions) return throw_range(env, "no memory for the predictions");
  for (size_t k = 0; k < outputs; k++) {
    for (size_t i = k; i < count; i += outputs) predictions[i] = (double)((const float *)scores.data)[i] + ((const float *)base.data)[k];
  }
  activate(is_softmax ? SOFTMAX : is_squared ? SQUARED : LOGISTIC, predictions, rows, outputs);
  for (size_t row = 0; row < rows; row++) {
    const double weight = ((const float *)weights.data)[row];
    int64_t largest = 0;
    for (size_t k = 0; k < outputs; k++) {
      const size_t index = row * outputs + k;
      const double label = ((const float *)labels.data)[is_softmax ? row : index], prediction = predictions[index];
      sums *into = (sums *)gradients.data + k * rows + row;
      *into = (sums){0};
      if (isnan(label)) continue;
      const double target = is_softmax ? label == (double)k : label, curvature = is_squared ? 1 : prediction * (1 - prediction);
      const uint32_t bits = mix((uint32_t)(int64_t)seed + (uint32_t)index);
      const int64_t gradient = round_down((prediction - target) * weight * gradient_scale + (bits & 0xffff) / 65536.0);
      const int64_t hessian = round_down(curvature * weight * hessian_scale + (bits >> 16) / 65536.0);
      int64_t size = llabs(gradient) > hessian ? llabs(gradient) : hessian;
      size = size > 1 ? size : 1;
      largest = size > largest ? size : largest;
      if (size <= INT32_MAX) *into = (sums){(uint32_t)gradient, (uint32_t)hessian, weight * 262144 > (bits >> 16), 0};
    }
    bound += largest <= INT32_MAX ? (double)largest : INFINITY;
  }
  free(predictions);
  napi_create_double(env, bound, &result);
  return result;
}

static napi_value add_histograms(napi_env env, napi_callback_info info) {
  napi_value values[2];
  array histograms, cells, offsets, gradients, leaves;
  double skipped;
  if (!get_values(env, info, 2, values) || !get_typed(env, values[0], napi_int32_array, &histograms) ||
      !get_field(env, values[1], "cells", napi_uint16_array, &cells) || !get_field(env, values[1], "offsets", napi_int32_array, &offsets) ||
      !get_field(env, values[1], "gradients", napi_int32_array, &gradients) ||
      !get_field(env, values[1], "leaves", napi_uint8_array, &leaves) || !get_number(env, values[1], "skipped", &skipped)) {
    return NULL;
  }
  const size_t rows = leaves.length, width = offsets.length - 1, capacity = histograms.length / 4;
  if (!ascends(offsets, capacity) || cells.length != rows * width || gradients.length < 4 * rows) {
    return throw_range(env, "the cells, gradients and leaves have different numbers of rows");
  }
  const int32_t *restrict offset = offsets.data;
  const uint8_t *leaf = leaves.data;
  const size_t bins = (size_t)offset[width];
  // Sorting the rows by leaf keeps one leaf's histogram in the first-level cache.
  uint32_t ends[(1 << MAX_LEVELS) + 1] = {0}, *order = malloc((rows + 1) * sizeof *order);
  if (!order) return throw_range(env, "no memory for the order of the rows");
  for (size_t row = 0; row < rows; row++) ends[leaf[row] + 1]++;
  for (size_t i = 0; i < 1 << MAX_LEVELS; i++) ends[i + 1] += ends[i];
  for (size_t row = 0; row < rows; row++) order[ends[leaf[row]]++] = (uint32_t)row;
  bool fits = true;
  for (size_t current = 0, first = 0; first < rows && fits; first = ends[current++]) {
    if ((double)current == skipped || ends[current] == first) continue;
    fits = (current + 1) * bins <= capacity;
    sums *restrict histogram = (sums *)histograms.data + current * bins;
    for (size_t i = first; i < ends[current] && fits; i++) {
      const uint16_t *restrict cell = (const uint16_t *)cells.data + order[i] * width;
      const sums gradient = ((const sums *)gradients.data)[order[i]];
#pragma GCC unroll 4
      for (size_t feature = 0; feature < width; feature++) {
        const size_t bin = (size_t)offset[feature] + cell[feature];
        if (__builtin_expect(bin < bins, 1)) histogram[bin] += gradient;
        else fits = false;
      }
    }
  }
  free(order);
  return fits ? NULL : throw_range(env, "a leaf or a bin is outside the histograms");
}

napi_value boosting_object(napi_env env) {
  static const napi_property_descriptor functions[] = {
      {.utf8name = "findBins", .method = find_bins},
      {.utf8name = "findLeaves", .method = find_leaves},
      {.utf8name = "addLeaves", .method = add_leaves},
      {.utf8name = "computeGradients", .method = compute_gradients},
      {.utf8name = "addHistograms", .method = add_histograms},
  };
  napi_value object;
  napi_create_object(env, &object);
  napi_define_properties(env, object, sizeof functions / sizeof *functions, functions);
  return object;
}
