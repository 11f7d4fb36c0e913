// See jobs.h. References keep a job's arrays from being garbage-collected until its promise settles.
#include "jobs.h"

#include <stdlib.h>
#include <string.h>

static void run_job(napi_env env, void *data) {
  (void)env;
  pool_job *running = data;
  running->run(running);
}

static void end_job(napi_env env, napi_status status, void *data) {
  pool_job *ended = data;
  napi_value outcome, message;
  if (status != napi_ok) strcpy(ended->error_message, "the job was canceled");
  if (ended->error_message[0] == 0) {
    napi_get_boolean(env, ended->outcome, &outcome);
    napi_resolve_deferred(env, ended->deferred, outcome);
  } else {
    napi_create_string_utf8(env, ended->error_message, NAPI_AUTO_LENGTH, &message);
    napi_create_error(env, NULL, message, &outcome);
    napi_reject_deferred(env, ended->deferred, outcome);
  }
  for (size_t k = 0; k < ended->array_count; k++) napi_delete_reference(env, ended->arrays[k]);
  napi_delete_async_work(env, ended->work);
  free(ended);
}

napi_value queue_job(napi_env env, const pool_job *wanted, size_t size, const napi_value *arrays, size_t array_count) {
  napi_value promise, name;
  pool_job *queued = malloc(size);
  if (!queued) return throw_range(env, "out of memory");
  memcpy(queued, wanted, size);
  queued->array_count = array_count;
  for (size_t k = 0; k < array_count; k++) napi_create_reference(env, arrays[k], 1, &queued->arrays[k]);
  napi_create_promise(env, &queued->deferred, &promise);
  napi_create_string_utf8(env, "tributary:kernels", NAPI_AUTO_LENGTH, &name);
  napi_create_async_work(env, NULL, name, run_job, end_job, queued, &queued->work);
  napi_queue_async_work(env, queued->work);
  return promise;
}
