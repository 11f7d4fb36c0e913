// Warms the Node.js compile cache for pods that run from the sources. They start at the same time, and each would
// strip the types of the same files. A bundle's pods load other files than the command, and fill the cache themselves.
import { enableCompileCache, flushCompileCache } from 'node:module'

/** A list instead of literal imports, which would add these modules to the command's bundle. */
const POD_MODULES = [
  '#edge-agent/program.ts',
  '#edge-agent/actions/agent.ts',
  '#edge-agent/actions/train.ts',
  '#training/index.ts',
]

/** Call before importing the cached modules. */
export async function warmCompileCache(dir: string): Promise<void> {
  enableCompileCache(dir)
  await Promise.all(POD_MODULES.map(async (name): Promise<unknown> => await import(name)))
  flushCompileCache()
}
