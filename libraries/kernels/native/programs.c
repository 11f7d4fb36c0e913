// See programs.h. Each call splits the elements across short-lived threads. Elements are independent, so the result
// does not depend on the thread count.
#include "programs.h"

#include <pthread.h>
#include <stdlib.h>

#define MAX_THREADS 64
// Minimum elements per thread; below this an extra thread costs more than it saves. A multiple of the block size.
#define MIN_SHARE 65536

typedef struct {
  const elementwise_job *job;
  const kernel_table *kernels;
  size_t start, end;
  int outcome;
} share;

static void *run_share(void *data) {
  share *own = data;
  own->outcome = own->kernels->run_elementwise(own->job, own->start, own->end);
  return NULL;
}

// Returns 0, or -1 if out of memory. If a thread cannot be started, the calling thread does its share.
static int run_shares(const elementwise_job *job, const kernel_table *kernels, size_t length, size_t threads) {
  pthread_t others[MAX_THREADS];
  share shares[MAX_THREADS];
  size_t count = length / MIN_SHARE < threads ? length / MIN_SHARE : threads;
  if (count < 1) count = 1;
  size_t each = (length / count + MIN_SHARE - 1) / MIN_SHARE * MIN_SHARE, started = 0;
  for (size_t k = 0; k < count; k++) {
    size_t start = k * each < length ? k * each : length;
    size_t end = k + 1 == count || start + each > length ? length : start + each;
    shares[k] = (share){job, kernels, start, end, 0};
  }
  while (started + 1 < count && pthread_create(&others[started], NULL, run_share, &shares[started]) == 0) started++;
  for (size_t k = started; k < count; k++) run_share(&shares[k]);
  int outcome = 0;
  for (size_t k = 0; k < started; k++) pthread_join(others[k], NULL);
  for (size_t k = 0; k < count; k++) outcome |= shares[k].outcome;
  return outcome;
}

static const char *validate_program(const elementwise_job *job) {
  int64_t places = (int64_t)(job->vector_count + job->registers);
  for (size_t at = 0; at < job->instructions; at++) {
    const int32_t *one = job->code + INSTRUCTION_WORDS * at;
    if (one[0] < 0 || one[0] >= OPERATIONS) return "the program has an unknown operation";
    if (one[1] < 0 || one[1] >= places) return "result index is out of range";
    for (int side = 2; side < INSTRUCTION_WORDS; side++) {
      if (one[side] >= places || -1 - (int64_t)one[side] >= (int64_t)job->scalar_count) return "operand index is out of range";
    }
  }
  return NULL;
}

static bool get_program(napi_env env, napi_value program, elementwise_job *job) {
  napi_value code, registers;
  void *numbers;
  size_t length;
  if (napi_get_named_property(env, program, "code", &code) != napi_ok ||
      napi_get_named_property(env, program, "registers", &registers) != napi_ok) {
    napi_throw_type_error(env, NULL, "the program must have code and registers");
    return false;
  }
  if (!get_array(env, code, napi_int32_array, &numbers, &length) || !get_size(env, registers, &job->registers)) return false;
  job->code = numbers;
  job->instructions = length / INSTRUCTION_WORDS;
  if (length % INSTRUCTION_WORDS == 0 && job->registers <= 256) return true;
  throw_range(env, "the program has an incomplete instruction or too many registers");
  return false;
}

// The caller frees `vectors`, even on failure. Throws and returns false on error.
static bool get_vectors(napi_env env, napi_value list, elementwise_job *job, size_t *length) {
  uint32_t count = 0;
  if (napi_get_array_length(env, list, &count) != napi_ok) {
    napi_throw_type_error(env, NULL, "vectors is not an array");
    return false;
  }
  job->vector_count = count;
  job->vectors = malloc((count ? count : 1) * sizeof *job->vectors);
  if (!job->vectors) return throw_range(env, "out of memory") != NULL;
  for (uint32_t k = 0; k < count; k++) {
    napi_value vector;
    void *data;
    size_t found;
    if (napi_get_element(env, list, k, &vector) != napi_ok || !get_array(env, vector, napi_float32_array, &data, &found)) return false;
    if (k > 0 && found != *length) return throw_range(env, "the vectors must have the same length") != NULL;
    *length = found;
    job->vectors[k] = data;
  }
  return true;
}

napi_value run_elementwise(napi_env env, napi_callback_info info) {
  napi_value arguments[4];
  void *scalars;
  size_t length = 0, threads;
  elementwise_job job = {0};
  const kernel_table *kernels = get_arguments(env, info, 4, arguments);
  if (!kernels || !get_program(env, arguments[0], &job) ||
      !get_array(env, arguments[1], napi_float32_array, &scalars, &job.scalar_count) || !get_size(env, arguments[3], &threads)) {
    return NULL;
  }
  job.scalars = scalars;
  if (get_vectors(env, arguments[2], &job, &length)) {
    const char *fault = threads < 1 || threads > MAX_THREADS ? "threads must be from 1 to 64" : validate_program(&job);
    if (fault) throw_range(env, fault);
    else if (run_shares(&job, kernels, length, threads) != 0) napi_throw_error(env, NULL, "out of memory");
  }
  free(job.vectors);
  return NULL;
}
