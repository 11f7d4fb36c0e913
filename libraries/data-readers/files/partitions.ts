// Parses key=value directory names, which Hive, Spark, pyarrow and DuckDB use for partitioned tables.
import { unescape } from 'node:querystring'

const MISSING = '__HIVE_DEFAULT_PARTITION__'

export function isPartition(name: string): boolean {
  return name.indexOf('=') > 0 && !name.startsWith('.')
}

/** A null partition becomes an empty string, as in CSV. Invalid escapes are left unchanged. */
export function parsePartitions(dirs: readonly string[]): Map<string, string> {
  return new Map(
    dirs.filter(isPartition).map((name) => {
      const at = name.indexOf('=')
      const value = unescape(name.slice(at + 1))
      return [unescape(name.slice(0, at)), value === MISSING ? '' : value]
    }),
  )
}
