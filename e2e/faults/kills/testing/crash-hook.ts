/*
 * Kills the process at an exact disk operation. Preload as `crash-hook.ts?orders=<path>`. When a new crash point
 * appears in `<path>`, the hook saves its operation count to `<path>.counted` and resets the count.
 */
import { existsSync, promises, readFileSync, rmSync, writeFileSync } from 'node:fs'
import type { FileHandle } from 'node:fs/promises'
import { syncBuiltinESMExports } from 'node:module'

export interface CrashPoint {
  /** 1-based index of the disk operation. */
  readonly operation: number
  readonly when: 'before' | 'after'
}

export function crashHookUrl(ordersPath: string): URL {
  return new URL(`?orders=${encodeURIComponent(ordersPath)}`, import.meta.url)
}

/** Returns the number of disk operations counted under the previous crash point. */
export function readOperationCount(ordersPath: string): number {
  return Number(readFileSync(`${ordersPath}.counted`, 'utf8'))
}

type Operation = (this: unknown, ...parameters: unknown[]) => Promise<unknown>

const FS_METHODS = ['open', 'rename', 'rm', 'mkdir'] as const
const FILE_HANDLE_METHODS = ['write', 'writev', 'writeFile', 'sync', 'datasync', 'truncate'] as const

class CrashHook {
  readonly #path: string
  #crashPoint: CrashPoint | undefined
  #counted = 0

  constructor(path: string) {
    this.#path = path
  }

  watch<Name extends string>(target: Record<Name, unknown>, names: readonly Name[]): void {
    for (const name of names) {
      const operation = target[name] as Operation
      const crashIfDue = (when: CrashPoint['when']): void => this.#crashIfDue(when)
      target[name] = async function (this: unknown, ...parameters: unknown[]): Promise<unknown> {
        crashIfDue('before')
        try {
          return await operation.apply(this, parameters)
        } finally {
          crashIfDue('after')
        }
      }
    }
  }

  #crashIfDue(when: CrashPoint['when']): void {
    if (when === 'before') {
      if (existsSync(this.#path)) this.#loadCrashPoint()
      this.#counted += 1
    }
    if (this.#crashPoint?.when !== when || this.#counted !== this.#crashPoint.operation) return
    process.kill(process.pid, 'SIGKILL')
  }

  #loadCrashPoint(): void {
    this.#crashPoint = JSON.parse(readFileSync(this.#path, 'utf8')) as CrashPoint
    writeFileSync(`${this.#path}.counted`, String(this.#counted))
    rmSync(this.#path)
    this.#counted = 0
  }
}

const path = new URL(import.meta.url).searchParams.get('orders')
if (path !== null) {
  const hook = new CrashHook(path)
  const file = await promises.open(process.execPath)
  const prototype = Object.getPrototypeOf(file) as Pick<FileHandle, (typeof FILE_HANDLE_METHODS)[number]>
  await file.close()
  hook.watch(prototype, FILE_HANDLE_METHODS)
  hook.watch(promises, FS_METHODS)
  syncBuiltinESMExports()
}
