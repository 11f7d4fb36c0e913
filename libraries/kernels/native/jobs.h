// Runs jobs asynchronously on the libuv thread pool, with one promise per job.
#ifndef TRIBUTARY_JOBS_H
#define TRIBUTARY_JOBS_H

#include "arguments.h"

#define MAX_ARRAYS 8

// Common header. Must be the first member of every job struct.
typedef struct pool_job {
  // Runs on a pool thread. To reject the promise, write a message to `error_message`.
  void (*run)(struct pool_job *job);
  char error_message[96];
  // The value that the promise resolves to.
  bool outcome;
  napi_async_work work;
  napi_deferred deferred;
  napi_ref arrays[MAX_ARRAYS];
  size_t array_count;
} pool_job;

// Copies the job struct (`size` bytes) and queues it. The job owns the arrays until the promise settles.
napi_value queue_job(napi_env env, const pool_job *wanted, size_t size, const napi_value *arrays, size_t array_count);

#endif
