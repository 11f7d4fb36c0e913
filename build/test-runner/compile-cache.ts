// Shares compiled modules between test files. Node.js writes its compile cache on exit, but vitest kills its workers.
import { flushCompileCache } from 'node:module'
import { afterAll } from 'vitest'

afterAll(() => {
  flushCompileCache()
})
