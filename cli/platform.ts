// The npm package has ONNX Runtime only for Linux. Other systems are not refused outright, because many commands do
// without it, and an installation from git may have it.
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
  // A module's failure can bypass a command's own handling of errors.
  process.on('uncaughtExceptionMonitor', (error) => {
    if (!(error instanceof PlatformError)) return
    process.stderr.write(`tributary: ${error.message}\n`)
    process.exit(1)
  })
}

/** For commands that would otherwise fail only after they have asked or created something, or keep retrying. */
export async function requireRuntime(): Promise<void> {
  if (process.platform !== 'linux') await import('#training/onnx/onnx-runtime.ts')
}
