// Builds status.survey: data statistics aggregated before the first round, with the EdgeModel's column names.
import { MOST_COLUMNS } from '#crds/survey.ts'
import type { FederatedRoundStatus } from '#crds/federated-round-status.ts'
import type { DataSurvey, SurveyedColumn } from '#federation/wire/generated/tributary.ts'
import type { ModelPart } from './model-part.ts'

export function surveyStatus(
  survey: DataSurvey | undefined,
  { featureColumns = [], featureCategories = {}, labelClasses = [] }: ModelPart = {},
): Pick<FederatedRoundStatus, 'survey'> {
  if (!survey) return {}
  const { nodes, samples, columns, classes } = survey
  const named = columns
    .map((column, index) => ({
      name: featureColumns[index] ?? '',
      mean: rounded(column.mean),
      deviation: rounded(column.deviation),
      missing: shareMissing(column),
    }))
    // The mean of a categorical column is meaningless.
    .filter(({ name }) => !Object.hasOwn(featureCategories, name))
    .slice(0, MOST_COLUMNS)
  const ofClass = classes.slice(0, MOST_COLUMNS).map((count, index) => ({
    name: labelClasses[index] ?? String(index),
    samples: count,
  }))
  return {
    survey: { nodes, samples, columns: named, ...(ofClass.length > 0 && { classes: ofClass }) },
  }
}

function shareMissing({ count, missing }: SurveyedColumn): string {
  return `${((100 * missing) / Math.max(1, count + missing)).toFixed(1)} %`
}

/** Rounds to four significant digits for display. */
function rounded(value: number): number {
  return Number(value.toPrecision(4))
}
