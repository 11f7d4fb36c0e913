// File kernels that run on the libuv thread pool and return promises.
#ifndef TRIBUTARY_FILE_JOBS_H
#define TRIBUTARY_FILE_JOBS_H

#include "arguments.h"

// accumulateFiles(sums, { descriptors, weights, offset }, buffer)
napi_value accumulate_files(napi_env env, napi_callback_info info);

// readFiles(rows, descriptors, offset)
napi_value read_into_rows(napi_env env, napi_callback_info info);

#endif
