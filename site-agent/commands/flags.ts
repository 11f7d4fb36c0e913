// The flags of a site's commands.
import { resolve } from 'node:path'
import { SettingsError } from '#edge-agent/settings-error.ts'

export interface SiteFlags {
  stateFolder?: string
}

export interface JoinFlags extends SiteFlags {
  trust: string
  dataset?: string[]
  policy?: string
  profile?: string
  secretsFolder?: string
  name?: string
  namespace?: string[]
  label?: string[]
  host: string
  port: string
  tlsFolder?: string
  tokensFolder?: string
}

export interface DescribeFlags extends Pick<JoinFlags, 'stateFolder' | 'dataset' | 'policy' | 'name'> {
  group?: string[]
}

export function parsePairs(
  flag: string,
  example: string,
  values: readonly string[] = [],
): [string, string][] {
  const pairs = values.map((value): [string, string] => {
    const [, key, rest] = /^([^=]+)=(.+)$/s.exec(value) ?? []
    if (!key || !rest) throw new SettingsError(`${flag} ${value}: expected a pair such as ${example}`)
    return [key, rest]
  })
  if (new Map(pairs).size < pairs.length) throw new SettingsError(`${flag}: each name may be given only once`)
  return pairs
}

export function parseDatasets(values: JoinFlags['dataset']): Record<string, string> {
  const pairs = parsePairs('--dataset', 'scans=/srv/scans', values)
  return Object.fromEntries(pairs.map(([name, path]) => [name, resolve(path)]))
}
