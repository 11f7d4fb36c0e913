// Formats precision and recall per class, with the confusion matrix if it is small.
import type { EvaluationStatus } from '#crds/federated-round/results.ts'
import { formatList } from '#util/text/shorten.ts'
import { formatNumber } from '#simulation/report/units.ts'
import { alignColumns } from './table.ts'

type Classes = Pick<EvaluationStatus, 'classes' | 'confusion'>

/** Larger tables do not fit a terminal. The status has the full ones. */
const MAX_ROWS = 12
const MAX_CONFUSION_CLASSES = 6
const MAX_NAMED_CLASSES = 5

/** With many classes, lists only those with the lowest recall. */
export function formatClasses({ classes = [], confusion = [] }: Classes, title: string): string[] {
  if (classes.length === 0) return []
  const matrix = confusion.length <= MAX_CONFUSION_CLASSES ? confusion : []
  const omitted = classes.length - MAX_ROWS
  const listed =
    omitted > 0 ? classes.toSorted((a, b) => (a.recall ?? 2) - (b.recall ?? 2)).slice(0, MAX_ROWS) : classes
  const table = alignColumns([
    [title, 'labels', 'precision', 'recall', ...matrix.map(({ label }) => `as ${label}`)],
    ...listed.map(({ name, support, precision, recall }) => [
      name,
      String(support),
      formatNumber(precision),
      formatNumber(recall),
      ...(matrix.find(({ label }) => label === name)?.predicted.map(String) ?? []),
    ]),
  ])
  return [...table.split('\n'), ...(omitted > 0 ? [`and ${omitted} classes with no lower recall`] : [])]
}

/** A high accuracy can hide that the model never finds a rare class. */
export function formatMissedClasses({ classes = [] }: Classes, samples: 'held-out' | 'test'): string[] {
  const missed = classes.filter(({ recall, support }) => recall === 0 && support > 0)
  if (missed.length === 0) return []
  const named = missed.map(({ name, support }) => `${name} (0 of ${support})`)
  return [`the model finds no ${samples} sample of class ${formatList(named, MAX_NAMED_CLASSES)}`]
}
