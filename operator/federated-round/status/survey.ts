// Builds status.survey: data statistics aggregated before the first round, with the EdgeModel's column names.
import { MAX_SURVEY_COLUMNS } from '#crds/federated-round/survey.ts'
import type { FederatedRoundStatus } from '#crds/federated-round/status.ts'
import type { DataSurvey, SurveyedColumn } from '#federation/wire/generated/tributary.ts'
import { formatPercent } from '#util/text/percent.ts'
import type { ModelDataConfig } from '../training-pod/dataset-config.ts'

export function buildSurveyStatus(
  survey: DataSurvey | undefined,
  { featureColumns = [], featureCategories = {}, labelClasses = [] }: ModelDataConfig = {},
): Pick<FederatedRoundStatus, 'survey'> {
  if (!survey) return {}
  const { nodes, samples, columns, classes } = survey
  const named = columns
    .map((column, index) => ({
      name: featureColumns[index] ?? '',
      ...roundMoments(column),
      missing: formatMissingShare(column),
    }))
    // The mean of a categorical column is meaningless.
    .filter(({ name }) => !Object.hasOwn(featureCategories, name))
    .slice(0, MAX_SURVEY_COLUMNS)
  const classCounts = classes.slice(0, MAX_SURVEY_COLUMNS).map((count, index) => ({
    name: labelClasses[index] ?? String(index),
    samples: count,
  }))
  const [label] = survey.labels?.columns ?? []
  return {
    survey: {
      nodes,
      samples,
      columns: named,
      ...(label && { label: roundMoments(label) }),
      ...(classCounts.length > 0 && { classes: classCounts }),
    },
  }
}

function formatMissingShare({ count, missing }: SurveyedColumn): string {
  return formatPercent(missing / Math.max(1, count + missing))
}

function roundMoments({ mean, deviation, coarseNodes }: SurveyedColumn): {
  mean: number
  deviation: number
  coarseNodes?: number
} {
  return {
    mean: roundForDisplay(mean),
    deviation: roundForDisplay(deviation),
    ...(coarseNodes ? { coarseNodes } : {}),
  }
}

function roundForDisplay(value: number): number {
  return Number(value.toPrecision(4))
}
