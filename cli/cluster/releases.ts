/** Compares versions such as 0.10.0 and 0.9.0. */
export const isNewer = (version: string, other: string): boolean =>
  version.localeCompare(other, 'en', { numeric: true }) > 0
