// What a Rows guarantee needs of a data set: each row is part of at most one sample, and each sample stays on its side
// of the split, and the model does not choose which rows count. With a sampling rate, no count of rows is assumed, so
// each row may be skipped on its own, and samples may share the rows of a protected group.
import { isDeepStrictEqual } from 'node:util'

import { getNominalHeldOut, type RowsGuarantee } from '#federation/privacy/settings.ts'
import {
  findUnitConflict,
  type ProtectedUnit,
  type UnitSettings,
} from '#federation/privacy/unit-conflicts.ts'
import type { Skipped } from '#federation/wire/reports/skipped.ts'
import { TrainingFailure } from '#federation/wire/training-failures.ts'

import type { DatasetConfiguration } from './configuration.ts'
import { combinesRows } from './table/column-rules.ts'
import { getNoteTexts, listUncovered, type Note } from './table/notes.ts'

export type RowsSettings = Pick<DatasetConfiguration, 'independentRows' | 'protectedUnit'>

/** What a guarantee adds to the data set's configuration. */
export function getRowsSettings({
  independentRows,
  samplingRate,
  groupBy,
}: Pick<RowsGuarantee, 'independentRows' | 'samplingRate' | 'groupBy'>): RowsSettings {
  if (samplingRate === undefined) return independentRows ? { independentRows } : {}
  return { independentRows: true, protectedUnit: groupBy ? { groupBy } : {} }
}

/** What a Rows guarantee adds to the options of a split. */
export interface RowsOptions {
  readonly protectsRows?: boolean | undefined
  /** Selects the split of independent-split.ts. `tailSize` is the number of samples that Tail holds out. */
  readonly independent?: { readonly tailSize: number } | undefined
  /** Set with a sampling rate. The data must have been read for this unit. */
  readonly protectedUnit?: ProtectedUnit | undefined
}

export function getRowsOptions(guarantee: RowsGuarantee | undefined): RowsOptions {
  const { protectedUnit } = guarantee ? getRowsSettings(guarantee) : {}
  if (protectedUnit) return { protectsRows: true, independent: { tailSize: 0 }, protectedUnit }
  if (!guarantee?.independentRows) return { protectsRows: guarantee !== undefined }
  return { protectsRows: true, independent: { tailSize: getNominalHeldOut(guarantee) } }
}

/** A forecast reads a row as one sample's input and another's label, and a delayed label serves several samples. */
export function mayShareRows(configuration: DatasetConfiguration): boolean {
  const { window, ahead, labelsFrom, frames } = configuration
  return (
    combinesRows(configuration) || (window?.rows ?? 1) > 1 || (ahead ?? labelsFrom ?? frames) !== undefined
  )
}

interface Traits {
  readonly grows?: boolean | undefined
  readonly sharesRows?: boolean | undefined
  readonly stratified?: boolean | undefined
  readonly splitsGroups?: boolean | undefined
  readonly ignoresLabels?: boolean | undefined
}

function reject(problem: string): never {
  throw new TrainingFailure('DatasetNotProtected', `a Rows guarantee cannot cover ${problem}`)
}

/** For a guarantee with a sampling rate. Call it before reading, so that a rejection reveals nothing about the data. */
export function assertUnitProtectable(
  settings: UnitSettings & Traits & { readonly protectedUnit?: ProtectedUnit | undefined },
): void {
  if (!settings.protectedUnit) return
  const { grows, stratified, splitsGroups } = settings
  assertRowsProtectable({ grows, stratified, splitsGroups })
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

/** Reads only settings, so a rejection reveals nothing about the data. */
export function assertRowsProtectable({
  grows,
  sharesRows,
  stratified,
  splitsGroups,
  ignoresLabels,
}: Traits): void {
  if (ignoresLabels)
    reject(
      "the EdgeModel's ignore, which chooses the rows that count; remove such rows from the data instead",
    )
  if (grows)
    reject(
      'a data set that is reread, because held-out rows would later be trained on; copy it to fixed files',
    )
  if (sharesRows)
    reject(
      'windows, forecasts, delayed labels, frames, stepSeconds, aggregate or carryForwardSeconds, because samples share rows; store one sample per row, or use Nodes',
    )
  if (splitsGroups) reject('a Groups split, because one row can move a whole group; use Random or Tail')
  if (stratified)
    reject("a Stratified split, because one row's label can move another row; use Random or Tail")
}

/** Which samples are skipped for these reasons depends on the model's columns and classes. */
const CHOSEN_BY_MODEL = [
  'missingLabel',
  'missingValue',
  'noLabel',
  'unknownLabel',
  'conflictingLabel',
  'undeclaredClass',
  'invalidMask',
] as const satisfies (keyof Skipped)[]

/** The message leaves the node, so it names neither a reason nor a count. */
export function assertNoRowsChosen(skipped: Skipped = {}): void {
  if (CHOSEN_BY_MODEL.some((reason) => (skipped[reason] ?? 0) > 0))
    reject(
      "samples that are skipped for a missing value or label, or a class that the model lacks, because the model would choose the rows that count; find them with 'tributary data inspect', then remove them or declare the class",
    )
}
