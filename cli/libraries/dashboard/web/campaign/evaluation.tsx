// The details of one evaluated round: its metrics, their spread over the nodes, and the confusion matrix.
import type { ReactNode } from 'react'
import { formatCoverage } from '#crds/common/coverage.ts'
import type { CampaignPage } from '#dashboard/api.ts'
import { readMetric } from '#dashboard/display/curves.ts'
import {
  formatCount,
  formatNoisy,
  formatNumber,
  formatShare,
  pluralize,
  toWords,
} from '#dashboard/display/format.ts'
import { createMatrix, MATRIX_LEGEND } from '#dashboard/display/matrix.ts'
import { getTask } from '#federation/campaign-types.ts'
import type { EvaluatorsStatus } from '#crds/federated-round/evaluators.ts'
import { describeScored, findScores } from '#insights/evaluators.ts'
import { type Column, DataTable } from '../components/data-table.tsx'
import { Card, Columns, Disclosure, EmptyCard, Lines, Notes } from '../components/layout.tsx'
import { toReact } from '../components/markup.ts'
import { describeCounts } from '../components/reasons.tsx'
import { type Evaluation, findEvaluation } from './results.ts'

export function EvaluationCards({ page }: { page: CampaignPage }): ReactNode {
  const evaluation = findEvaluation(page)
  const { hasUpdates } = getTask(page.row.task)
  const scores = findScores(page)
  if (scores && Object.keys(evaluation?.metrics ?? {}).length === 0) return <Scores scores={scores} />
  if (!evaluation) {
    return !hasUpdates && <EmptyCard title="Metrics">No node has sent its evaluation.</EmptyCard>
  }
  const point = page.curve.points.find((each) => each.round === evaluation.round)
  const asked = point && `${formatCount(point.evaluations)} of ${pluralize(point.wanted, 'node')}`
  const evaluators = evaluation.coverage ? formatCoverage(evaluation.coverage) : asked
  const nodes = evaluators ? `Evaluated by ${evaluators}. ` : ''
  const round = (hasUpdates ? `Round ${formatCount(evaluation.round)}. ` : '') + nodes
  return (
    <Columns>
      <Metrics evaluation={{ metricError: point?.metricError, ...evaluation }} round={round} />
      {scores && <Scores scores={scores} />}
      {(evaluation.confusion ?? evaluation.classes) && <Classes evaluation={evaluation} round={round} />}
    </Columns>
  )
}

function Scores({ scores }: { scores: EvaluatorsStatus }): ReactNode {
  const { round, metrics, base, choseRound, notes = [] } = scores
  const skipped = describeCounts(scores.skipped)
  return (
    <Card title="Evaluators" description={`Round ${formatCount(round)}, on ${describeScored(scores)}.`}>
      <DataTable
        label="Evaluators' metrics"
        rows={Object.keys(metrics)}
        rowKey={String}
        empty="No evaluator has scored this round."
        columns={[
          { title: 'Metric', cell: (name) => <Lines>{name}</Lines> },
          { title: 'Model', cell: (name) => <b>{formatNumber(metrics[name])}</b> },
          base !== undefined && {
            title: 'Base version',
            cell: (name) => formatNumber(readMetric(base, name)),
          },
        ]}
      />
      <Notes
        notes={[
          choseRound && 'This data chose the round, so its metrics are slightly optimistic.',
          skipped && `Skipped: ${skipped}.`,
          ...notes,
        ]}
      />
    </Card>
  )
}

interface Props {
  evaluation: Evaluation
  round: string
}

function Metrics({
  evaluation: { metrics, metricError, baseline, spread = [], notes = [], withheld },
  round,
}: Props): ReactNode {
  const node = (side: 'worst' | 'median' | 'best'): Column<string> | false =>
    spread.length > 0 && {
      title: `${toWords(side)} node`,
      cell: (name) => {
        const found = spread.find(({ metric }) => metric === name)?.[side]
        return (
          <Lines note={found?.node && <span className="node-name">{found.node}</span>}>
            {formatNumber(found?.value)}
          </Lines>
        )
      },
    }
  const without = describeCounts(withheld)
  return (
    <Card
      title={spread.length > 0 ? 'Metrics and their spread over nodes' : 'Metrics'}
      description={
        round + (baseline ? `The baseline predicts: ${toWords(baseline.type).toLowerCase()}.` : '')
      }
    >
      <DataTable
        label="Metrics"
        rows={Object.keys(metrics)}
        rowKey={String}
        empty="This round has no metrics."
        columns={[
          { title: 'Metric', cell: (name) => <Lines>{name}</Lines> },
          { title: 'Model', cell: (name) => <b>{formatNoisy(metrics[name], metricError)}</b> },
          baseline !== undefined && {
            title: 'Baseline',
            cell: (name) => formatNumber(readMetric(baseline.metrics, name)),
          },
          node('worst'),
          node('median'),
          node('best'),
        ]}
      />
      <Notes notes={[...notes, without && `Nodes that sent no statistics: ${without}.`]} />
    </Card>
  )
}

/** The length of status.evaluation.classes. */
const MAX_CLASSES = 100

function Classes({ evaluation: { confusion, classes = [] }, round }: Props): ReactNode {
  const table = (
    <DataTable
      label="Classes"
      rows={classes}
      rowKey={(_, index) => String(index)}
      columns={[
        { title: 'Class', cell: ({ name }) => <Lines>{name}</Lines> },
        { title: 'Labels', isNumeric: true, cell: ({ support }) => formatCount(support) },
        { title: 'Precision', isNumeric: true, cell: ({ precision }) => formatShare(precision) },
        { title: 'Recall', isNumeric: true, cell: ({ recall }) => formatShare(recall) },
      ]}
    />
  )
  if (!confusion) {
    return (
      <Card
        title="Classes"
        description={`${round}Only a model with one label of at most 32 classes has a confusion matrix.`}
      >
        {table}
        <Notes
          notes={[classes.length >= MAX_CLASSES && `Only the first ${MAX_CLASSES} classes are listed.`]}
        />
      </Card>
    )
  }
  return (
    <Card title="Confusion matrix" description={round + MATRIX_LEGEND}>
      {toReact(createMatrix(confusion))}
      {classes.length > 0 && <Disclosure title="Precision and recall">{table}</Disclosure>}
    </Card>
  )
}
