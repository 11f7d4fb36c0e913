// Labels files from an export of Label Studio. It is a label table with one row per annotation, whose file names are URLs.
import { readdir } from 'node:fs/promises'
import { unescape } from 'node:querystring'

import * as z from 'zod'

import { MismatchError, UnreadableError } from '../../table/errors.ts'
import { noteCount } from '../skip-log.ts'
import type { Files, Folder, LabeledFiles } from './labeled-files.ts'
import { NameMatcher, NO_FILE } from './name-matcher.ts'
import { LABEL_COLUMNS, labelByFile } from './table-labels.ts'
import { toLooseName } from '../../table/match-columns.ts'

const EXPORT_NAME = /^project-\d+-at-([^/]+)\.(?:json|[ct]sv)$/
const REGIONS =
  'boxes, polygons and brush strokes are not read: label each file with one choice, export masks, or use your own trainer'

const Fields = z.record(z.string(), z.unknown())
const Annotations = z.array(
  z.object({
    was_cancelled: z.boolean().nullish(),
    result: z
      .array(
        z.object({ from_name: z.string().optional(), type: z.string().optional(), value: Fields.optional() }),
      )
      .nullish(),
  }),
)
/** Before version 1.0, annotations were called completions. */
const Task = z.object({
  data: Fields,
  annotations: Annotations.optional(),
  completions: Annotations.optional(),
})

export async function labelByLabelStudio(folder: Folder): Promise<LabeledFiles> {
  const { root, files, configuration, log } = folder
  const named = configuration.labels?.file
  const [path, ...older] = named === undefined ? listExports(await readdir(root)) : [named]
  if (path === undefined)
    throw new UnreadableError(
      'it has no export with a name such as project-1-at-….json; name the export in labels.file',
    )
  log.notes.push(...noteCount(older.length, 'other exports of Label Studio, which are not read'))
  const title = named === undefined ? 'the export of Label Studio' : `labels.file ${named}`
  const match = createUrlMatcher(files)
  const labeled = await labelByFile(folder, {
    title,
    path,
    toRows: toAnnotations,
    matcher: { match, matchBaseName: (url) => match(url, true) },
  })
  if (labeled.indices.length === 0 && !configuration.protectedUnit)
    throw new MismatchError(`${title} gives no file a class of the EdgeModel; ${REGIONS}`)
  return labeled
}

/** Each site's export has another name. Returns the newest first. */
export function listExports(names: readonly string[]): string[] {
  const getTime = (name: string): string => EXPORT_NAME.exec(name)?.[1] ?? ''
  return names
    .filter(getTime)
    .sort()
    .sort((one, other) => Number(getTime(one) < getTime(other)) - Number(getTime(one) > getTime(other)))
}

/** Returns the rows that the CSV export has for a task. A row of JSON-MIN is one already. Predictions are no labels. */
export function toAnnotations(object: object): object[] {
  const task = Task.safeParse(object).data
  if (!task) return [toCells(object)]
  const { data, completions = [], annotations = completions } = task
  // A label that was imported with the task must not pass for an annotation.
  const imported = Object.entries(data).filter(
    ([name]) => !['choice', ...LABEL_COLUMNS].includes(toLooseName(name)),
  )
  return annotations
    .filter((annotation) => !annotation.was_cancelled && annotation.result?.length)
    .map(({ result }) => {
      const cells = (result ?? []).flatMap(({ from_name: name, type = '', value = {} }) => {
        const content = [value[type]].flat(2)
        // A region also has a position, and several choices are no class.
        const isPlain = content.length === 1 && Object.keys(value).length === 1
        return name === undefined ? [] : [[name, isPlain ? content[0] : value] as const]
      })
      return toCells(Object.fromEntries([...imported, ...cells]))
    })
}

function toCells(row: object): object {
  const toCell = (value: unknown): unknown =>
    typeof value === 'object' && value ? JSON.stringify(value) : value
  return Object.fromEntries(Object.entries(row).map(([name, value]) => [name, toCell(value)]))
}

/** Finds the file of a URL, among the originals or among the copies that Label Studio stores. `isLoose` ignores directories. */
export function createUrlMatcher(
  files: Pick<Files, 'count' | 'getName'>,
): (url: string, isLoose?: boolean) => number {
  const exact = new NameMatcher(files)
  let uploaded: NameMatcher | undefined
  return (url, isLoose) => {
    const path = unescape(/[?&]d=([^&]*)/.exec(url)?.[1] ?? url.replace(/\?.*/, ''))
    const found = [url, path].map((name) => exact.match(name)).find((file) => file !== NO_FILE)
    if (found !== undefined) return found
    const [, project, name] = /(?:^|\/)upload\/(\d+\/)?([^/]+)$/.exec(path) ?? []
    if (name === undefined) return isLoose ? exact.matchBaseName(path) : NO_FILE
    uploaded ??= new NameMatcher({ count: files.count, getName: (file) => toUploadName(files.getName(file)) })
    // An upload gets a random prefix. Until 2021 it had no project directory, and got a suffix if its name was taken.
    const original = name.replace(project ? /^[\da-f]{8}-/ : /^[\da-f]{8,32}-|_[A-Za-z\d]{7}(?=\.\w+$)/, '')
    const same = uploaded.match(toUploadName(name))
    return same === NO_FILE ? uploaded.match(toUploadName(original)) : same
  }
}

/** As Django's get_valid_filename. */
function toUploadName(path: string): string {
  return path
    .slice(path.lastIndexOf('/') + 1)
    .trim()
    .replaceAll(' ', '_')
    .replaceAll(/[^-_.\p{L}\p{N}]/gu, '')
}
