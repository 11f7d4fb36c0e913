// Explains a missing ONNX Runtime, which the npm package includes only for Linux. Other systems are not refused
// outright, because many commands do not need it, and an installation from git may have it.
import { registerHooks } from 'node:module'

class PlatformError extends Error {
  override readonly name = 'PlatformError'
}

/** Call in every process and thread, before anything loads ONNX Runtime. */
export function explainMissingRuntime(): void {
  if (process.platform === 'linux') return
  registerHooks({
    resolve: (specifier, context, next) => {
      try {
        return next(specifier, context)
      } catch (error) {
        if (!specifier.endsWith('/onnxruntime_binding.node')) throw error
        throw new PlatformError(
          `this command needs Linux, because ONNX Runtime is not installed for ${process.platform}; use a Linux machine, a container or WSL`,
        )
      }
    },
  })
  // A failed import can surface as an uncaught exception, past the command's own error handling.
  process.on('uncaughtExceptionMonitor', (error) => {
    if (!(error instanceof PlatformError)) return
    process.stderr.write(`tributary: ${error.message}\n`)
    process.exit(1)
  })
}

/** Fails at once if ONNX Runtime is missing. Call it before a command prompts, creates files or starts retrying. */
export async function requireRuntime(): Promise<void> {
  if (process.platform !== 'linux') await import('#training/onnx/onnx-runtime.ts')
}
