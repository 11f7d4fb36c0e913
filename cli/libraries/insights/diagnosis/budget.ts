// Diagnoses a PrivacyBudget.
import { LIST_BUDGETS } from '#crds/problems/commands.ts'
import type { Budget } from '../snapshot.ts'
import { listProblems } from '#crds/problems/conditions.ts'
import { type Context, createScope } from './context.ts'
import { type Symptom, toSymptom } from './symptom.ts'

export function diagnoseBudget({ metadata, spec, status }: Budget, context: Context): Symptom[] {
  const scope = createScope('PrivacyBudget', metadata, context, { dataset: spec.dataset })
  return listProblems(status?.conditions, 'PrivacyBudget', LIST_BUDGETS).map((problem) =>
    toSymptom(scope, problem),
  )
}
