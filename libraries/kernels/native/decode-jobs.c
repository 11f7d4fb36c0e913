// See decode-jobs.h.
#include "decode-jobs.h"

#include <string.h>

#include "jobs.h"

typedef struct {
  pool_job common;
  const kernel_table *kernels;
  coded_blocks blocks;
  quant_params params;
  size_t start, length;
  float *values;
  // Output of decodeIntegers; used when `values` is NULL.
  int32_t *integers;
  uint8_t class;
  double end;
} decode_job;

static void run_decode_job(pool_job *common) {
  decode_job *job = (decode_job *)common;
  if (!job->values) job->blocks.ends = &job->end;
  int found = job->values ? job->kernels->decode_values(&job->blocks, &job->params, job->start, job->values, job->length)
                          : job->kernels->decode_integers(&job->blocks, job->class, job->integers, job->length);
  if (found == DECODING_OUT_OF_MEMORY) strcpy(common->error_message, "out of memory");
  common->outcome = found == DECODED;
}

typedef struct {
  const char *name;
  napi_typedarray_type type;
  void *data;
  size_t length;
  napi_value value;
} field;

static bool get_fields(napi_env env, napi_value object, field *fields, size_t count) {
  for (size_t k = 0; k < count; k++) {
    if (napi_get_named_property(env, object, fields[k].name, &fields[k].value) != napi_ok) {
      napi_throw_type_error(env, NULL, "the decoder input is not an object");
      return false;
    }
    if (!get_array(env, fields[k].value, fields[k].type, &fields[k].data, &fields[k].length)) return false;
  }
  return true;
}

static bool get_size_field(napi_env env, napi_value object, const char *name, size_t *number) {
  napi_value value;
  return napi_get_named_property(env, object, name, &value) == napi_ok && get_size(env, value, number);
}

napi_value decode_values(napi_env env, napi_callback_info info) {
  napi_value arguments[3];
  void *into;
  size_t seed;
  decode_job job = {.common.run = run_decode_job, .kernels = get_arguments(env, info, 3, arguments)};
  field update[] = {{.name = "frequencies", .type = napi_uint16_array},
                    {.name = "matrices", .type = napi_float64_array},
                    {.name = "levels", .type = napi_int8_array},
                    {.name = "factors", .type = napi_float32_array},
                    {.name = "exact", .type = napi_float32_array}};
  field blocks[] = {{.name = "bytes", .type = napi_uint8_array}, {.name = "ends", .type = napi_float64_array}};
  if (!job.kernels || !get_array(env, arguments[0], napi_float32_array, &into, &job.length) ||
      !get_fields(env, arguments[1], update, 5) || !get_size_field(env, arguments[1], "seed", &seed) ||
      !get_fields(env, arguments[2], blocks, 2) || !get_size_field(env, arguments[2], "start", &job.start)) {
    return NULL;
  }
  if (update[0].length != TABLES * TOKENS) return throw_range(env, "expected one frequency per token");
  if (update[1].length % MATRIX_FIELDS != 0) return throw_range(env, "a matrix descriptor is incomplete");
  job.values = into;
  job.blocks = (coded_blocks){blocks[0].data, blocks[0].length, blocks[1].data, blocks[1].length, update[0].data};
  job.params = (quant_params){update[1].data, update[1].length / MATRIX_FIELDS, update[2].data, update[2].length,
                                update[3].data, update[3].length, update[4].data, update[4].length, (uint32_t)seed};
  const napi_value arrays[] = {arguments[0],    update[0].value, update[1].value, update[2].value,
                               update[3].value, update[4].value, blocks[0].value, blocks[1].value};
  return queue_job(env, &job.common, sizeof job, arrays, 8);
}

napi_value decode_integers(napi_env env, napi_callback_info info) {
  napi_value arguments[4];
  void *into, *frequencies, *bytes;
  size_t frequency_count, class, byte_count;
  decode_job job = {.common.run = run_decode_job, .kernels = get_arguments(env, info, 4, arguments)};
  if (!job.kernels || !get_array(env, arguments[0], napi_int32_array, &into, &job.length) ||
      !get_array(env, arguments[1], napi_uint16_array, &frequencies, &frequency_count) ||
      !get_size(env, arguments[2], &class) || !get_array(env, arguments[3], napi_uint8_array, &bytes, &byte_count)) {
    return NULL;
  }
  if (frequency_count != TABLES * TOKENS) return throw_range(env, "expected one frequency per token");
  if (class > UINT8_MAX) return throw_range(env, "the magnitude class is out of range");
  if (byte_count < SPARE_BYTES) return throw_range(env, "the block is missing its padding");
  job.integers = into;
  job.class = (uint8_t)class;
  job.end = (double)(byte_count - SPARE_BYTES);
  job.blocks = (coded_blocks){.bytes = bytes, .byte_count = byte_count, .count = 1, .frequencies = frequencies};
  const napi_value arrays[] = {arguments[0], arguments[1], arguments[3]};
  return queue_job(env, &job.common, sizeof job, arrays, 3);
}
