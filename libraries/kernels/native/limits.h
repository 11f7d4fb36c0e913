#ifndef TRIBUTARY_LIMITS_H
#define TRIBUTARY_LIMITS_H

#include "arguments.h"

napi_value limit_data(napi_env env, napi_callback_info info);
napi_value die_with_parent(napi_env env, napi_callback_info info);
napi_value trim_memory(napi_env env, napi_callback_info info);

#endif
