/** A value that is either fixed, or may change while the program runs. Resolve it at each use. */
export type Live<T extends object> = T | (() => T)

export function resolveLive<T extends object>(live: Live<T>): T {
  return typeof live === 'function' ? live() : live
}
