// Tells the operator what became of a model's spec.source, and forgets the results for a source that is replaced.
import type { ImportEntry } from '#federation/artifact/origin.ts'
import type { CheckedModelPlan } from '#federation/coordinator/plan/plan.ts'
import type { SourceState } from '#federation/wire/generated/tributary.ts'
import { seedImports } from '../../recovery/imports.ts'
import type { Model } from '../stored-model.ts'
import { findSourceEntry, getPlannedSourceId, listImports } from './lineage.ts'

type Verdict = Pick<SourceState, 'reason' | 'message'>

const FORCE = 'set spec.source.force to make it the next version'

/** Undefined before the first version: the model's phase then describes the source. */
export function getSourceState(model: Model): SourceState | undefined {
  const id = getPlannedSourceId(model.plan)
  if (id === undefined || !model.latest) return undefined
  const entry = findSourceEntry(model, id)
  const verdict = entry ? describeEntry(model, entry) : describePending(model, id)
  return { id, ...verdict, digest: entry?.digest ?? '', version: entry?.version ?? 0 }
}

function describePending({ history, sourceProblem }: Model, id: string): Verdict {
  const { rejectedSource } = history.record
  if (rejectedSource?.sourceId === id) return { reason: 'SourceRejected', message: rejectedSource.message }
  return sourceProblem?.sourceId === id
    ? { reason: 'SourceUnreachable', message: `${sourceProblem.message}; the hub will retry` }
    : { reason: 'Importing', message: 'the hub is reading the file' }
}

function describeEntry(model: Model, { version, duplicate }: ImportEntry): Verdict {
  if (version === undefined) {
    const message = 'the model continues earlier versions; change spec.source.revision to import the source'
    return { reason: 'SourceNotRead', message }
  }
  const isReverted = listImports(model).some(
    (each) => each.sourceId !== undefined && !each.duplicate && (each.version ?? 0) > version,
  )
  const isStored = model.versions.some((each) => each.version === version)
  const found = `version ${version}${isStored ? '' : ', which the hub no longer stores'}`
  if (!duplicate && !isReverted) return { reason: 'Imported', message: `the source became ${found}` }
  const remedy = model.plan.sourceForce ? 'change spec.source.revision to import it again' : FORCE
  return { reason: 'AlreadyInLineage', message: `no version was made: the source is ${found}; ${remedy}` }
}

/** Call before saving `plan`. After a crash in between, the old source is at worst read again. */
export async function prepareForSource(model: Model, plan: CheckedModelPlan): Promise<void> {
  if (getPlannedSourceId(plan) === getPlannedSourceId(model.plan)) return
  seedImports(model)
  model.history.update({ rejectedSource: undefined, ...(!model.latest && { source: undefined }) })
  if (!model.latest) await model.removeAdmission()
  await model.history.save()
  model.sourceProblem = undefined
  model.checkedFile = undefined
}
