// What a Rows guarantee needs of a data set: no protected unit, which is a row or a group, decides how another one is
// read or split. No count of rows is assumed, so each row may be skipped on its own.
import { isDeepStrictEqual } from 'node:util'

import {
  findUnitConflict,
  type ProtectedUnit,
  type UnitSettings,
} from '#federation/privacy/unit-conflicts.ts'
import { TrainingFailure } from '#federation/wire/training-failures.ts'

import { getNoteTexts, listUncovered, type Note } from './table/notes.ts'

/** What a Rows guarantee adds to the data set's configuration, and to the options of its split. */
export interface RowsSettings {
  readonly protectedUnit?: ProtectedUnit | undefined
}

export function getRowsSettings(rows: ProtectedUnit | undefined): RowsSettings {
  if (!rows) return {}
  return { protectedUnit: rows.groupBy ? { groupBy: rows.groupBy } : {} }
}

interface Traits {
  readonly grows?: boolean | undefined
  readonly stratified?: boolean | undefined
  readonly splitsGroups?: boolean | undefined
}

function reject(problem: string): never {
  throw new TrainingFailure('DatasetNotProtected', `a Rows guarantee cannot cover ${problem}`)
}

/** Call it before reading, so that a rejection reveals nothing about the data. */
export function assertUnitProtectable(settings: UnitSettings & Traits & RowsSettings): void {
  if (!settings.protectedUnit) return
  if (settings.grows)
    reject(
      'a data set that is reread, because held-out rows would later be trained on; copy it to fixed files',
    )
  if (settings.splitsGroups) reject('a Groups split, because one row can move a whole group; use Random')
  if (settings.stratified)
    reject("a Stratified split, because one row's label can move another row; use Random")
  const conflict = findUnitConflict(settings.protectedUnit, settings)
  if (conflict !== undefined) throw new TrainingFailure('DatasetNotProtected', `the data set ${conflict}`)
}

/**
 * Data that was read without the guarantee's settings has not been checked, and may lack its groups. The readers note
 * the few gaps that no setting shows and no skipping closes, such as files whose headers disagree.
 */
export function assertReadFor(
  unit: ProtectedUnit,
  read: { readonly protectedUnit?: ProtectedUnit | undefined; readonly notes?: readonly Note[] | undefined },
): void {
  if (!isDeepStrictEqual(unit, read.protectedUnit)) reject('data that was read for another unit')
  const [gap] = getNoteTexts(listUncovered(read.notes ?? []))
  if (gap !== undefined) throw new TrainingFailure('DatasetNotProtected', gap)
}
