// Counts skipped files by reason. A name goes only to the local `onSkip` callback.
import { type SkipReason, type Skipped, countSkipped } from '#federation/wire/reports/skipped.ts'

import type { Note } from '../table/notes.ts'
import type { OnSkip } from './encoded-files.ts'
import { hasMediaExtension } from './file-names.ts'
import { adviseByName } from '../unsupported/formats.ts'

export class SkipLog {
  readonly skipped: Skipped = {}
  readonly notes: Note[] = []
  /** How to convert the skipped files, in case no others are left. */
  readonly advice = new Set<string>()
  readonly #onSkip: OnSkip | undefined

  constructor(onSkip?: OnSkip) {
    this.#onSkip = onSkip
  }

  add(name: string, reason: SkipReason, detail?: string): void {
    countSkipped(this.skipped, reason)
    const advice = adviseByName(name)
    if (advice) this.advice.add(`it has ${advice}`)
    this.#onSkip?.(name, reason, detail)
  }

  /** A file without a label is a lost sample only if it looks like one. Returns whether it does. */
  addUnlabeled(name: string, reason: SkipReason): boolean {
    const isMedia = hasMediaExtension(name)
    this.add(name, isMedia ? reason : 'strayFile')
    return isMedia
  }
}

/** The remedy for a denied read. A training pod does not run as the files' owner. */
export const suggestReadAccess = (): string =>
  `let user ${process.getuid?.() ?? 'of this process'} read the files and enter their directories`

/** Formats a note as `text: count`. There is none for a count of 0. */
export const noteCount = (count: number, text: string, remedy?: string): string[] =>
  count === 0 ? [] : [`${text}: ${count}${remedy === undefined ? '' : `; ${remedy}`}`]
