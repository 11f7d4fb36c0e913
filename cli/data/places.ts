// Resolves file, line and column numbers in reader errors. Errors go to the hub, so they cite only numbers.
import { readRows } from '#data-readers/formats/read.ts'
import type { DatasetConfiguration } from '#data-readers/configuration.ts'
import { readTextChunks } from '#data-readers/formats/text-chunks.ts'
import { listFiles } from '#data-readers/files/list-files.ts'
import type { Place } from '#data-readers/table/errors.ts'

const MAX_LOCATIONS = 5
const MAX_LINE_LENGTH = 200

/** Returns the content of each location in an error, such as `line 7: 21.5,I/O Timeout`. Skips unreadable locations. */
export async function resolveErrorLocations(
  places: readonly Place[],
  dataset: DatasetConfiguration,
): Promise<string[]> {
  const listed = await listFiles(dataset.path).catch(() => undefined)
  if (!listed) return await lookUpInFile(places, dataset.path, dataset)
  const locations: string[] = []
  for (const [cited, part] of Map.groupBy(places, ({ file }) => file)) {
    const file = listed.files.find(({ title }) => title === cited)
    if (file) locations.push(`${file.title}: ${file.name}`, ...(await lookUpInFile(part, file.path, dataset)))
  }
  return locations
}

async function lookUpInFile(
  places: readonly Place[],
  path: string,
  dataset: DatasetConfiguration,
): Promise<string[]> {
  const lines = listNumbers(places, 'line')
  const columns = listNumbers(places, 'column')
  const names = columns.length > 0 ? await readColumnNames(path, dataset) : []
  return [
    ...(lines.length > 0 ? await readLines(path, lines, dataset).catch(() => []) : []),
    ...columns.flatMap((column) => (column > names.length ? [] : [`column ${column}: ${names[column - 1]}`])),
  ]
}

function listNumbers(places: readonly Place[], unit: 'line' | 'column'): number[] {
  return [...new Set(places.flatMap((place) => place[unit] ?? []))].slice(0, MAX_LOCATIONS)
}

/** Returns no names for CSV, where the printed lines already show the columns. */
async function readColumnNames(path: string, dataset: DatasetConfiguration): Promise<readonly string[]> {
  let found: readonly string[] = []
  const onColumns = (names: readonly string[]): never => {
    found = names
    throw new Error('only the names are needed')
  }
  await readRows(path, { ...dataset, onColumns }, dataset).catch(() => undefined)
  return found
}

async function readLines(path: string, numbers: number[], dataset: DatasetConfiguration): Promise<string[]> {
  const texts = new Map(numbers.map((number) => [number, '']))
  const decoder = new TextDecoder()
  let line = 1
  let endsWithReturn = false
  for await (const { chunk } of readTextChunks(path, dataset.maximumBytes, dataset.csv?.encoding)) {
    const text = decoder.decode(chunk, { stream: true })
    // A CRLF may span two chunks.
    const parts = text.slice(Number(endsWithReturn && text.startsWith('\n'))).split(/\r\n?|\n/)
    endsWithReturn = text.endsWith('\r')
    for (const [number, start] of texts)
      texts.set(number, (start + (parts[number - line] ?? '')).slice(0, MAX_LINE_LENGTH))
    line += parts.length - 1
    if (line > Math.max(...numbers)) break
  }
  return [...texts].map(([number, text]) => `line ${number}: ${text}`)
}
