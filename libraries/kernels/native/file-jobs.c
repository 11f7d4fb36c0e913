// See file-jobs.h.
#include "file-jobs.h"

#include "files.h"
#include "jobs.h"

typedef struct {
  pool_job common;
  const kernel_table *kernels;
  file_list list;
  // If `sum.sums` is NULL, the files are only read into the buffer.
  file_sum sum;
} file_job;

static void run_file_job(pool_job *common) {
  file_job *job = (file_job *)common;
  file_failure failure = job->sum.sums ? add_files(&job->sum, &job->list, job->kernels)
                                       : read_files(job->sum.buffer, job->sum.length, &job->list);
  if (failure.kind != FILES_READ) describe_failure(&failure, common->error_message, sizeof common->error_message);
}

static bool get_file_list(napi_env env, napi_value descriptors, napi_value offset, file_list *list) {
  void *files;
  if (!get_array(env, descriptors, napi_int32_array, &files, &list->count)) return false;
  list->files = files;
  return get_size(env, offset, &list->offset);
}

napi_value accumulate_files(napi_env env, napi_callback_info info) {
  napi_value arguments[3], descriptors, weights_value, offset;
  void *sums, *weights, *buffer;
  size_t weight_count;
  file_job job = {.common.run = run_file_job, .kernels = get_arguments(env, info, 3, arguments)};
  if (!job.kernels) return NULL;
  if (napi_get_named_property(env, arguments[1], "descriptors", &descriptors) != napi_ok ||
      napi_get_named_property(env, arguments[1], "weights", &weights_value) != napi_ok ||
      napi_get_named_property(env, arguments[1], "offset", &offset) != napi_ok) {
    napi_throw_type_error(env, NULL, "files must have descriptors, weights and offset");
    return NULL;
  }
  if (!get_array(env, arguments[0], napi_float64_array, &sums, &job.sum.length) ||
      !get_file_list(env, descriptors, offset, &job.list) ||
      !get_array(env, weights_value, napi_float64_array, &weights, &weight_count) ||
      !get_array(env, arguments[2], napi_float32_array, &buffer, &job.sum.capacity)) {
    return NULL;
  }
  if (weight_count < job.list.count) return throw_range(env, "there are fewer weights than files");
  if (job.sum.capacity < job.sum.length) return throw_range(env, "the buffer is shorter than the sums");
  job.sum.sums = sums;
  job.sum.weights = weights;
  job.sum.buffer = buffer;
  const napi_value arrays[] = {arguments[0], descriptors, weights_value, arguments[2]};
  return queue_job(env, &job.common, sizeof job, arrays, 4);
}

napi_value read_into_rows(napi_env env, napi_callback_info info) {
  napi_value arguments[3];
  void *rows;
  size_t values;
  file_job job = {.common.run = run_file_job, .kernels = get_arguments(env, info, 3, arguments)};
  if (!job.kernels || !get_array(env, arguments[0], napi_float32_array, &rows, &values) ||
      !get_file_list(env, arguments[1], arguments[2], &job.list)) {
    return NULL;
  }
  if (job.list.count == 0 || values % job.list.count != 0) return throw_range(env, "the output length is not a multiple of the file count");
  job.sum.buffer = rows;
  job.sum.length = values / job.list.count;
  const napi_value arrays[] = {arguments[0], arguments[1]};
  return queue_job(env, &job.common, sizeof job, arrays, 2);
}
