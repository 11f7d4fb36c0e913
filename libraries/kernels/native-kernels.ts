// Loads the native kernels, or falls back to the bit-identical TypeScript kernels in reference-kernels.ts.
import { createRequire } from 'node:module'
import { type BoostingKernels, referenceBoosting } from './boosting.ts'
import type { Kernels } from './kernels.ts'
import { referenceKernels } from './reference-kernels.ts'

export interface LoadedKernels {
  readonly kernels: Kernels
  /** For logging: the instruction set in use, or the reason for the TypeScript fallback. */
  readonly description: string
  /** False when the TypeScript fallback is in use. */
  readonly native: boolean
}

/** Kernels compiled for one instruction set. */
export interface CompiledKernels extends Required<Kernels> {
  readonly variant: string
}

/** The path is relative to this file in a checkout, or to the bundle in a release. */
const ADDON = `./native/kernels-${process.arch}.node`

/** Returns the variants that this CPU supports, fastest first. Throws if the add-on is missing. */
export function loadCompiledKernels(path: string = ADDON): readonly CompiledKernels[] {
  const addon = createRequire(import.meta.url)(path) as { variants: readonly CompiledKernels[] }
  return addon.variants
}

/** Irreversibly limits the private memory of this process (RLIMIT_DATA). Throws if the add-on is missing. */
export function limitData(bytes: number): void {
  const addon = createRequire(import.meta.url)(ADDON) as { limitData: (bytes: number) => void }
  addon.limitData(bytes)
}

/** Has the kernel kill this process when its parent ends (PR_SET_PDEATHSIG). Throws if the add-on is missing. */
export function dieWithParent(): void {
  const addon = createRequire(import.meta.url)(ADDON) as { dieWithParent: () => void }
  addon.dieWithParent()
}

/** Returns freed memory to the OS. Does nothing if the add-on is missing (container images always have it). */
export function trimMemory(): void {
  try {
    const addon = createRequire(import.meta.url)(ADDON) as { trimMemory: () => void }
    addon.trimMemory()
  } catch {
    // The allocator keeps the memory and reuses it.
  }
}

/** Loads the fastest kernels that this machine can run. */
export function loadKernels(path: string = ADDON): LoadedKernels {
  try {
    const [fastest] = loadCompiledKernels(path)
    if (fastest) return { kernels: fastest, description: `compiled for ${fastest.variant}`, native: true }
    return fallBackToTypeScript('the add-on does not support this CPU')
  } catch (error) {
    // eslint-disable-next-line tributary/no-message-parsing -- Node.js appends the stack of requiring modules
    return fallBackToTypeScript(error instanceof Error ? (error.message.split('\n')[0] ?? '') : String(error))
  }
}

/** Falls back under the same conditions as `loadKernels`, whose description tells why. */
export function loadBoostingKernels(path: string = ADDON): BoostingKernels {
  try {
    return (createRequire(import.meta.url)(path) as { boosting: BoostingKernels }).boosting
  } catch {
    return referenceBoosting
  }
}

function fallBackToTypeScript(reason: string): LoadedKernels {
  return { kernels: referenceKernels, description: `TypeScript fallback: ${reason}`, native: false }
}
