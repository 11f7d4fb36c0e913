// Classifies errors from the local file system.

/** Full, read-only, faulty or inaccessible storage. Retrying does not help. */
const UNUSABLE = new Set(['ENOSPC', 'EDQUOT', 'EROFS', 'EACCES', 'EPERM', 'EIO', 'EISDIR', 'ENOTDIR'])

export function isDiskUnusable(error: unknown): boolean {
  return UNUSABLE.has(codeOf(error))
}

/** Also checks the `cause` chain. */
export function isDiskFull(error: unknown): boolean {
  return error instanceof Error && (codeOf(error) === 'ENOSPC' || isDiskFull(error.cause))
}

export function isMissing(error: unknown): boolean {
  return codeOf(error) === 'ENOENT'
}

/** A `catch` handler that returns undefined for a missing file and rethrows any other error. */
export function unlessMissing(error: unknown): undefined {
  if (!isMissing(error)) throw error
}

function codeOf(error: unknown): string {
  return error instanceof Error && 'code' in error ? String(error.code) : ''
}
