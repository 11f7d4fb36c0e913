// Decodes updates on the libuv thread pool. Each function returns a promise for whether the encoding was valid.
#ifndef TRIBUTARY_DECODE_JOBS_H
#define TRIBUTARY_DECODE_JOBS_H

#include "arguments.h"

// decodeValues(into, { frequencies, matrices, levels, factors, exact, seed }, { bytes, ends, start })
napi_value decode_values(napi_env env, napi_callback_info info);

// decodeIntegers(into, frequencies, class, bytes)
napi_value decode_integers(napi_env env, napi_callback_info info);

#endif
