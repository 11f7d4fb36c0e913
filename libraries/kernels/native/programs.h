// JavaScript binding for elementwise programs. All operands are validated before the program runs.
#ifndef TRIBUTARY_PROGRAMS_H
#define TRIBUTARY_PROGRAMS_H

#include "arguments.h"

// runElementwise(program, scalars, vectors, threads)
napi_value run_elementwise(napi_env env, napi_callback_info info);

#endif
