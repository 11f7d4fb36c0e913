#ifndef TRIBUTARY_BOOSTING_H
#define TRIBUTARY_BOOSTING_H

#include "arguments.h"

// Returns an object with the functions of BoostingKernels in boosting.ts.
napi_value boosting_object(napi_env env);

#endif
