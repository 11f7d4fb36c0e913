/** Error codes that mean the storage is full, read-only, faulty or inaccessible. Retrying does not help. */
const UNUSABLE = new Set(['ENOSPC', 'EDQUOT', 'EROFS', 'EACCES', 'EPERM', 'EIO', 'EISDIR', 'ENOTDIR'])

export function isDiskUnusable(error: unknown): boolean {
  return UNUSABLE.has(getErrorCode(error))
}

/** Also checks the `cause` chain. */
export function isDiskFull(error: unknown): boolean {
  return error instanceof Error && (getErrorCode(error) === 'ENOSPC' || isDiskFull(error.cause))
}

export function isMissing(error: unknown): boolean {
  return getErrorCode(error) === 'ENOENT'
}

/** A `catch` handler that returns undefined for a missing file and rethrows any other error. */
export function ignoreMissing(error: unknown): undefined {
  if (!isMissing(error)) throw error
}

function getErrorCode(error: unknown): string {
  return error instanceof Error && 'code' in error ? String(error.code) : ''
}
