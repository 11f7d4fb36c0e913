// Limits the memory of this process, so that an allocation fails before the OOM killer stops the whole container.
#include "limits.h"

#include <errno.h>
#include <malloc.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>

// limitData(bytes): caps private writable memory (heap and mmap) and disables core dumps. The cap cannot be raised.
napi_value limit_data(napi_env env, napi_callback_info info) {
  size_t count = 1;
  napi_value argument;
  double bytes;
  if (napi_get_cb_info(env, info, &count, &argument, NULL, NULL) != napi_ok || count < 1 ||
      napi_get_value_double(env, argument, &bytes) != napi_ok || !(bytes >= 0 && bytes < 9007199254740992.0)) {
    return throw_range(env, "limitData takes a number of bytes");
  }
  const struct rlimit data = {(rlim_t)bytes, (rlim_t)bytes}, core = {0, 0};
  if (setrlimit(RLIMIT_DATA, &data) != 0 || setrlimit(RLIMIT_CORE, &core) != 0) napi_throw_error(env, NULL, strerror(errno));
  return NULL;
}

// dieWithParent(): has the kernel send SIGKILL to this process when the thread that started it ends.
napi_value die_with_parent(napi_env env, napi_callback_info info) {
  (void)info;
  if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0) napi_throw_error(env, NULL, strerror(errno));
  return NULL;
}

// trimMemory(): returns freed memory to the OS. glibc keeps hundreds of megabytes after a burst of large allocations.
napi_value trim_memory(napi_env env, napi_callback_info info) {
  (void)env;
  (void)info;
#ifdef __GLIBC__
  malloc_trim(0);
#endif
  return NULL;
}
