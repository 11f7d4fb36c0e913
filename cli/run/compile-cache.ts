// Warms the Node.js compile cache, so that a campaign's child processes start faster.
import { constants, enableCompileCache, flushCompileCache } from 'node:module'

/** Call before importing the cached modules. Returns the cache directory, or '' if the cache is unavailable. */
export async function warmCompileCache(dir: string): Promise<string> {
  const { status, directory } = enableCompileCache(dir)
  const { ENABLED, ALREADY_ENABLED } = constants.compileCacheStatus
  if (status !== ENABLED && status !== ALREADY_ENABLED) return ''
  await Promise.all([
    import('#edge-agent/program.ts'),
    import('#edge-agent/fetcher/single-process.ts'),
    import('#edge-agent/trainer/trainer.ts'),
    import('#edge-agent/state-dir/exclusive.ts'),
    import('#training/index.ts'),
  ])
  flushCompileCache()
  return directory ?? dir
}
