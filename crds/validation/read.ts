// Parses YAML or JSON as kubectl does: multiple documents, List objects, and YAML 1.1, where yes and on are booleans.
// The input is untrusted, so its size, aliases and depth are limited.
import { isMap, isNode, isScalar, isSeq, LineCounter, parseAllDocuments, visit } from 'yaml'
import type { Document, Pair, Tags } from 'yaml'
import { isFields, type Fields } from './schema.ts'

/** An API server accepts 3 MiB per request, and a file may hold several objects. */
export const MAX_MANIFEST_BYTES = 8 * 2 ** 20

const MAX_ALIASES = 100
/** That of a label, with its prefix. */
const MAX_KEY_LENGTH = 317

/** Keeps dates and times of day as strings. */
const withoutTimes = (tags: Tags): Tags =>
  tags.filter(
    (tag) => typeof tag === 'string' || (tag.format !== 'TIME' && tag.tag !== 'tag:yaml.org,2002:timestamp'),
  )

export class ManifestSyntaxError extends Error {
  readonly line: number

  constructor(message: string, line: number) {
    super(message)
    this.line = line
  }
}

export interface LocatedManifest {
  readonly object: Fields
  /** Takes a path such as `spec.datasets[0].name`. For an absent field, returns the line of its nearest parent. */
  readonly findLine: (field: string) => number
}

type GetLine = (node: unknown) => number

/** Throws an error that describes the problem and its location. */
export const readManifests = (bytes: Uint8Array): Fields[] =>
  readLocatedManifests(bytes).map(({ object }) => object)

export function readLocatedManifests(bytes: Uint8Array): LocatedManifest[] {
  const lineCounter = new LineCounter()
  // The parser's own duplicate key check takes quadratic time.
  const options = { version: '1.1', customTags: withoutTimes, uniqueKeys: false, lineCounter } as const
  const getLine: GetLine = (node) => lineCounter.linePos(isNode(node) ? (node.range?.[0] ?? 0) : 0).line
  return [...parseAllDocuments(decodeUtf8(bytes), options)].flatMap((document) =>
    extractObjects(documentToJs(document, getLine), '', (field) =>
      getLine(findNode(document.contents, field)),
    ),
  )
}

function decodeUtf8(bytes: Uint8Array): string {
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(bytes)
  } catch {
    throw new Error('it is not valid UTF-8')
  }
}

function documentToJs(document: Document, getLine: GetLine): unknown {
  const [problem] = document.errors
  if (problem?.code === 'RESOURCE_EXHAUSTION') throw new Error('its lists and objects are nested too deeply')
  if (problem) {
    // Lines after the first are an excerpt of the file.
    // eslint-disable-next-line tributary/no-message-parsing -- the YAML parser appends an excerpt
    const text = problem.message.replace(/:?\n.*/s, '')
    throw new ManifestSyntaxError(`invalid YAML: ${text}`, problem.linePos?.[0].line ?? 1)
  }
  visit(document, { Map: (_key, { items }) => assertUniqueKeys(items, getLine) })
  return document.toJS({ maxAliasCount: MAX_ALIASES })
}

function assertUniqueKeys(items: readonly Pair[], getLine: GetLine): void {
  const seen = new Set<unknown>()
  for (const { key } of items) {
    if (!isScalar(key)) continue
    if (seen.has(key.value)) {
      const line = getLine(key)
      throw new ManifestSyntaxError(`duplicate key ${JSON.stringify(key.value)} at line ${line}`, line)
    }
    seen.add(key.value)
  }
}

/** Flattens List objects and skips empty documents. `path` is empty or ends with a dot. */
function extractObjects(
  value: unknown,
  path: string,
  findLine: (field: string) => number,
): LocatedManifest[] {
  if (value === null || value === undefined) return []
  if (!isFields(value))
    throw new ManifestSyntaxError('a document is not an object with apiVersion and kind', findLine(path))
  if (value['kind'] === 'List' && Array.isArray(value['items']))
    return value['items'].flatMap((item, index) => extractObjects(item, `${path}items[${index}].`, findLine))
  for (const field of ['apiVersion', 'kind']) {
    if (typeof value[field] !== 'string')
      throw new ManifestSyntaxError(`an object has no ${field}`, findLine(path))
  }
  return [{ object: value, findLine: (field) => findLine(path + field) }]
}

/** Returns the key or list item of the deepest part of the path that exists. */
function findNode(node: unknown, path: string, found: unknown = node): unknown {
  if (isSeq(node)) {
    const [step, index] = /^\[(\d+)\]\.?/.exec(path) ?? []
    const item = node.items[Number(index)]
    return step && item ? findNode(item, path.slice(step.length)) : found
  }
  const pair = isMap(node) && findPair(node.items, path)
  return pair ? findNode(pair.value, path.slice(String(pair.key).length).replace(/^\./, ''), pair.key) : found
}

const indexPairs = new WeakMap<readonly Pair[], Map<string, Pair>>()

/** A label's key may contain dots, so the longest key wins. The index keeps many errors in one map linear. */
function findPair(pairs: readonly Pair[], path: string): Pair | undefined {
  const byKey = indexPairs.get(pairs) ?? new Map(pairs.map((pair) => [String(pair.key), pair]))
  indexPairs.set(pairs, byKey)
  const ends = [...path.slice(0, MAX_KEY_LENGTH).matchAll(/[.[]|$/g)].map(({ index }) => index)
  return ends.map((end) => byKey.get(path.slice(0, end))).findLast((pair) => pair !== undefined)
}
