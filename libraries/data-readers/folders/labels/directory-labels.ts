// Labels each file with the name of one of its directories. Names that are not classes are counted, never quoted.
import { countOf } from '#util/text/count.ts'
import { formatList } from '#util/text/shorten.ts'
import type { DatasetConfiguration } from '../../configuration.ts'
import { Classes } from '../../table/classes.ts'
import { quote } from '../../table/diagnosis.ts'
import { MismatchError } from '../../table/errors.ts'
import { listIndices, pickRows } from '../../windows/select.ts'
import { hashText } from '../hash.ts'
import type { Folder, LabeledFiles } from './labeled-files.ts'
import { noteCount } from '../skip-log.ts'

const MAX_QUOTED_CLASSES = 5
const LIST_CLASSES = "list the directories' names as classes in the EdgeModel's outputs"

type ParseLabel = (name: string) => number | undefined

export function labelByDirectory(folder: Folder): LabeledFiles {
  const { files, configuration, log, pattern } = folder
  const level = configuration.labels?.level ?? findDefaultLevel(pattern)
  const parse = createParser(folder)
  const labels = new Float32Array(files.count)
  const undeclared = new Set<number>()
  const indices = listIndices(files.count, (index) => {
    const name = files.getName(index)
    const directory = listDirectories(name).at(level > 0 ? level - 1 : level)
    const label = directory === undefined ? undefined : parse(directory)
    if (label !== undefined) labels[index] = label
    else if (directory === undefined) log.addUnlabeled(name, 'noLabel')
    else if (log.addUnlabeled(name, 'undeclaredClass')) undeclared.add(hashText(directory))
    return label !== undefined
  })
  const hint = indices.length < files.count ? suggestLevel(folder, parse, indices.length) : undefined
  if (indices.length === 0 && !configuration.protectedUnit) throw noClassesError(folder, level, hint)
  log.notes.push(...noteCount(undeclared.size, 'directories skipped because they are not classes', hint))
  return { indices, labelColumns: ['directory'], labels: pickRows(labels, files.count, indices) }
}

/** Returns a test for the path, with a final slash, of a directory that is at the classes' level but is no class. */
export function matchUndeclared(
  { labels, labelClasses, ignoredLabels }: DatasetConfiguration,
  pattern: string,
): ((path: string) => boolean) | undefined {
  if (labels?.type !== 'Folder' || !labelClasses) return undefined
  const level = labels.level ?? findDefaultLevel(pattern)
  const classes = new Classes(labelClasses, ignoredLabels)
  return (path) => {
    const directories = listDirectories(path)
    return directories.length === level && classes.get(directories.at(-1) ?? '') === undefined
  }
}

/** The first directory that a wildcard matches. If only the file name has one, the file's own directory. */
function findDefaultLevel(pattern: string): number {
  const parts = pattern.endsWith('**') ? pattern.split('/') : listDirectories(pattern)
  const first = parts.findIndex((part) => /[*?]/.test(part))
  return first < 0 ? Math.max(1, parts.length) : first + 1
}

function listDirectories(name: string): string[] {
  return name.split('/').slice(0, -1)
}

function createParser({ configuration: { labelClasses, ignoredLabels } }: Folder): ParseLabel {
  if (!labelClasses) throw new MismatchError(`labels.type Folder needs classes; ${LIST_CLASSES}`)
  const classes = new Classes(labelClasses, ignoredLabels)
  return (name) => classes.get(name)
}

/** Looks for a level at which more files have a class than the `labeled` ones. */
function suggestLevel({ files }: Folder, parse: ParseLabel, labeled: number): string | undefined {
  const counts = new Map<number, number>()
  const count = (level: number) => counts.set(level, (counts.get(level) ?? 0) + 1)
  for (let index = 0; index < files.count; index++) {
    const directories = listDirectories(files.getName(index))
    for (const [at, name] of directories.entries()) {
      if (parse(name) === undefined) continue
      count(at + 1)
      if (at === directories.length - 1) count(-1)
    }
  }
  const [level, most = 0] = [...counts].sort((one, other) => other[1] - one[1] || other[0] - one[0])[0] ?? []
  if (most <= labeled) return undefined
  return `with labels.level: ${level}, ${most} of the files would have a class; or point hostPath at the parent of the class directories`
}

function noClassesError({ files, configuration }: Folder, level: number, hint?: string): MismatchError {
  const { labelClasses = [] } = configuration
  const expected = `a class (${formatList(labelClasses.map(quote), MAX_QUOTED_CLASSES, '…')})`
  return new MismatchError(
    `it has ${countOf(files.count, 'file')}, but none in a directory at level ${level} whose name is ${expected}; ${hint ?? LIST_CLASSES}`,
  )
}
