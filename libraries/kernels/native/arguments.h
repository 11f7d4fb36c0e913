// Helpers that validate and unpack JavaScript arguments. On failure they throw and return false or NULL.
#ifndef TRIBUTARY_ARGUMENTS_H
#define TRIBUTARY_ARGUMENTS_H

#define NAPI_VERSION 8
#include <node_api.h>

#include <stddef.h>

#include "kernels.h"

napi_value throw_range(napi_env env, const char *message);

// Gets the data and length of a typed array of type `wanted`. Throws and returns false for any other value.
bool get_array(napi_env env, napi_value value, napi_typedarray_type wanted, void **data, size_t *length);

// Gets the call's arguments and returns the kernel table bound to the function. Throws and returns NULL on error.
const kernel_table *get_arguments(napi_env env, napi_callback_info info, size_t wanted, napi_value *arguments);

bool get_size(napi_env env, napi_value value, size_t *size);

#endif
