// Validates the command line of `tributary serve`. A flag that does not apply to the source is an error.
import type { KeyObject } from 'node:crypto'
import { isIP } from 'node:net'
import { isAbsolute, join, parse, resolve } from 'node:path'

import { qualifiedName } from '#federation/model-name.ts'
import { getErrorMessage } from '#util/errors.ts'
import { readBounded } from '#util/files/bounded.ts'

import { readPublicKeys } from '../environment.ts'
import type { OfferSettings } from '../offers/settings.ts'
import { isObjectName } from '../model-server/store/store.ts'
import { type ModelName, modelKey } from '../model-server/store/verify.ts'
import { SettingsError } from '../settings-error.ts'
import { type OfferFlags, readOfferSettings } from './offer-settings.ts'

export type Environment = Readonly<Record<string, string | undefined>>

export interface ServeFlags extends OfferFlags {
  key?: string[]
  model?: string
  manifest?: string
  allowDowngrade?: true
  unsigned?: true
  plainHttp?: true
  interval?: string
  stateFolder?: string
  host: string
  port: string
  threads: string
  tlsFolder?: string
  tokensFolder?: string
}

type SourceKind = 'export' | 'signed file' | 'unsigned file'

export interface Settings {
  readonly kind: SourceKind
  /** The export's URI or the file's path. */
  readonly source: string
  readonly model: ModelName
  /** Empty for an unsigned file. */
  readonly keys: readonly KeyObject[]
  readonly manifestFile: string | undefined
  readonly mayDowngrade: boolean
  readonly plainHttp: boolean
  readonly intervalMs: number
  readonly threads: number
  readonly stateFolder: string
  readonly host: string
  readonly port: number
  readonly tlsFolder: string | undefined
  readonly tokensFolder: string | undefined
  readonly offers?: OfferSettings | undefined
}

const MAX_KEY_FILE_BYTES = 64 * 1024
const EXPORT_FORMS = 'oci://HOST/PATH/NAMESPACE/NAME or s3://BUCKET/PATH/NAMESPACE/NAME'
const RESTRICTED_FLAGS: readonly (readonly [keyof ServeFlags, string, readonly SourceKind[]])[] = [
  ['unsigned', '--unsigned', ['unsigned file']],
  ['key', '--key', ['export', 'signed file']],
  ['manifest', '--manifest', ['signed file']],
  ['allowDowngrade', '--allow-downgrade', ['signed file']],
  ['plainHttp', '--plain-http', ['export']],
]

export async function readSettings(
  source: string,
  flags: ServeFlags,
  environment: Environment,
): Promise<Settings> {
  const kind = classify(source, flags)
  for (const [field, flag, kinds] of RESTRICTED_FLAGS) {
    if (flags[field] !== undefined && !kinds.includes(kind))
      throw new SettingsError(`${flag} does not apply to this ${kind}; remove the flag`)
  }
  const keys = kind === 'unsigned file' ? [] : await readKeys(flags.key)
  const model = readModel(kind, source, flags.model)
  if (isIP(flags.host) === 0)
    throw new SettingsError(`--host ${flags.host}: expected an IP address of this machine, such as 127.0.0.1`)
  return {
    kind,
    source,
    model,
    keys,
    manifestFile: flags.manifest,
    mayDowngrade: flags.allowDowngrade === true,
    plainHttp: flags.plainHttp === true,
    intervalMs: readIntervalMs(kind, flags.interval),
    threads: readInteger('--threads', flags.threads, 1, 256),
    stateFolder: resolve(flags.stateFolder ?? getDefaultStateFolder(model, environment)),
    host: flags.host,
    port: readInteger('--port', flags.port, 0, 65_535),
    tlsFolder: flags.tlsFolder,
    tokensFolder: flags.tokensFolder,
    offers: readOfferSettings(flags, model),
  }
}

function classify(source: string, { unsigned }: ServeFlags): SourceKind {
  const scheme = /^([a-z][a-z0-9+.-]*):\/\//i.exec(source)?.[1]
  if (scheme === undefined) return unsigned ? 'unsigned file' : 'signed file'
  // The messages omit the address, which may contain a password.
  if (scheme !== 'oci' && scheme !== 's3')
    throw new SettingsError(`the source has the scheme ${scheme}: expected ${EXPORT_FORMS}, or a file's path`)
  if (/[@?#]/.test(source))
    throw new SettingsError(`the source has credentials, a digest or a query: expected ${EXPORT_FORMS}`)
  return 'export'
}

async function readKeys(files: readonly string[] = []): Promise<KeyObject[]> {
  if (files.length === 0) {
    const unsigned = 'to serve a file without verifying it, pass --unsigned'
    throw new SettingsError(`--key is required: a PEM file with the hub's public signing key; ${unsigned}`)
  }
  const keys: KeyObject[] = []
  for (const file of files) {
    const bytes = await readBounded(file, MAX_KEY_FILE_BYTES).catch((error: unknown) => {
      throw new SettingsError(`--key: ${getErrorMessage(error)}`)
    })
    keys.push(...readPublicKeys(Buffer.from(bytes).toString(), `--key ${file}`))
  }
  return keys
}

function readModel(kind: SourceKind, source: string, flag: string | undefined): ModelName {
  const given = flag === undefined ? undefined : parseModel(flag.split('/'))
  if (flag !== undefined && !given) throw new SettingsError(`--model ${flag}: expected NAMESPACE/NAME`)
  if (kind === 'export') return readExportedModel(source, given)
  if (given) return given
  if (kind === 'signed file')
    throw new SettingsError(
      '--model NAMESPACE/NAME is required for a signed file, because one key signs all models',
    )
  const { name } = parse(source)
  return { namespace: 'default', name: isObjectName(name) ? name : 'model' }
}

function readExportedModel(source: string, given: ModelName | undefined): ModelName {
  const model = parseModel(source.replace(/\/$/, '').split('/').slice(3).slice(-2))
  if (!model) throw new SettingsError(`${source}: expected ${EXPORT_FORMS}, without a tag`)
  if (given && modelKey(given) !== modelKey(model))
    throw new SettingsError(`--model ${modelKey(given)}: the source is the export of ${modelKey(model)}`)
  return model
}

function parseModel([namespace = '', name = '', ...rest]: readonly string[]): ModelName | undefined {
  const isValid = rest.length === 0 && isObjectName(namespace) && isObjectName(name)
  return isValid ? { namespace, name } : undefined
}

function readIntervalMs(kind: SourceKind, text = kind === 'export' ? '60' : '2'): number {
  const seconds = /^\d+(\.\d+)?$/.test(text) ? Number(text) : 0
  if (seconds >= 0.05 && seconds <= 86_400) return seconds * 1000
  throw new SettingsError(`--interval ${text}: expected a number of seconds from 0.05 to 86400`)
}

function readInteger(flag: string, text: string, minimum: number, maximum: number): number {
  if (/^\d+$/.test(text) && Number(text) >= minimum && Number(text) <= maximum) return Number(text)
  throw new SettingsError(`${flag} ${text}: expected a number from ${minimum} to ${maximum}`)
}

function getDefaultStateFolder(model: ModelName, { XDG_STATE_HOME = '', HOME = '' }: Environment): string {
  const root = [XDG_STATE_HOME, join(HOME, '.local', 'state')].find((path) => isAbsolute(path))
  if (root === undefined) throw new SettingsError('--state-folder is required, because HOME is not set')
  return join(root, 'tributary', qualifiedName(model))
}
