// Notes are warnings about what a reader guessed or may have misread. They leave the node, so they must not quote
// cells, file names, or column names that are not in the manifests.
import { UNCOVERED } from '#federation/privacy/uncovered.ts'
import { MAX_NOTES } from '#federation/wire/reports/data-report.ts'

/** A note is only a text, unless some code must recognize it. */
export type Note = string | DetailedNote

interface DetailedNote {
  readonly text: string
  /** The text without its line or row number. Notes of several files are merged by it. */
  readonly pattern?: string
  /** The gap in a Rows guarantee that the note warns of. */
  readonly gap?: Gap
  /** The name that a column or an array matches only loosely. */
  readonly inexactName?: string
}

export type Gap = keyof typeof UNCOVERED

export const toDetailed = (note: Note): DetailedNote => (typeof note === 'string' ? { text: note } : note)

export const getNoteTexts = (notes: readonly Note[] = []): string[] =>
  notes.map((note) => toDetailed(note).text)

export function noteAtLine(line: number, what: string): Note {
  return { text: `line ${line} ${what}`, pattern: `line ${what}` }
}

export const noteGap = (gap: Gap): Note => ({ text: UNCOVERED[gap], gap })

export function prefixNote(title: string, note: Note): Note {
  return typeof note === 'string' ? `${title}: ${note}` : { ...note, text: `${title}: ${note.text}` }
}

/** Returns one note for each gap that these notes warn of, without a prefix such as a file's title. */
export function listUncovered(notes: readonly Note[]): Note[] {
  const gaps = new Set(notes.map((note) => toDetailed(note).gap))
  return (Object.keys(UNCOVERED) as Gap[]).filter((gap) => gaps.has(gap)).map(noteGap)
}

/** Returns a `notes` field to spread into a table, truncated to MAX_NOTES. Empty if there are no notes. */
export function toNotesField(all: readonly Note[]): { readonly notes?: readonly Note[] } {
  if (all.length === 0) return {}
  if (all.length <= MAX_NOTES) return { notes: all }
  // A gap in a guarantee must not be cut off.
  const others = all.filter((note) => !toDetailed(note).gap)
  const shown = [...listUncovered(all), ...others].slice(0, MAX_NOTES - 1)
  return { notes: [...shown, `${all.length - shown.length} more notes`] }
}
