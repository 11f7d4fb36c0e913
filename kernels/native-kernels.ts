// Loads the compiled kernels (native/) if this machine has them. Otherwise reference-kernels.ts serves, with the same
// bits. `description` says which.
import { createRequire } from 'node:module'
import type { Kernels } from './kernels.ts'
import { referenceKernels } from './reference-kernels.ts'

export interface LoadedKernels {
  readonly kernels: Kernels
  /** For a log line: the instruction set that is used, or why the slower kernels serve. */
  readonly description: string
  /** False when the kernels in TypeScript serve. */
  readonly native: boolean
}

/** Kernels compiled for one instruction set. */
export interface CompiledKernels extends Required<Kernels> {
  readonly variant: string
}

/** Beside this file in the checkout, beside the program in a bundle. */
const ADDON = `./native/kernels-${process.arch}.node`

/** Everything that runs on this processor, the fastest first. Throws when there is no add-on for it. */
export function compiledKernels(path: string = ADDON): readonly CompiledKernels[] {
  const addon = createRequire(import.meta.url)(path) as { variants: readonly CompiledKernels[] }
  return addon.variants
}

/** Bounds the private memory that this process may reserve, for good. Throws when there is no add-on. */
export function limitData(bytes: number): void {
  const addon = createRequire(import.meta.url)(ADDON) as { limitData: (bytes: number) => void }
  addon.limitData(bytes)
}

/** Returns memory that was freed to the kernel. Does nothing when there is no add-on; the images have it. */
export function trimMemory(): void {
  try {
    const addon = createRequire(import.meta.url)(ADDON) as { trimMemory: () => void }
    addon.trimMemory()
  } catch {
    // The memory stays with the allocator, which reuses it.
  }
}

/** The fastest kernels that this machine can run. */
export function loadKernels(path: string = ADDON): LoadedKernels {
  try {
    const [fastest] = compiledKernels(path)
    if (fastest) return { kernels: fastest, description: `compiled for ${fastest.variant}`, native: true }
    return inTypeScript('the add-on is for other processors')
  } catch (error) {
    return inTypeScript(error instanceof Error ? (error.message.split('\n')[0] ?? '') : String(error))
  }
}

function inTypeScript(reason: string): LoadedKernels {
  return { kernels: referenceKernels, description: `TypeScript, because: ${reason}`, native: false }
}
