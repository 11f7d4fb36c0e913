// What the model uses and where it errs. Only a local run or a simulation measures this.
import type { ReactNode } from 'react'
import type { CampaignPage } from '#dashboard/api.ts'
import { createCoefficientsFigure } from '#dashboard/display/coefficients.ts'
import { createInputsFigure, type Figure, listErrorFigures } from '#dashboard/display/explanation.ts'
import { Card, Columns, Notes } from '../components/layout.tsx'
import { toReact } from '../components/markup.ts'
import { findEvaluation } from './results.ts'

export function ExplanationCards({ page }: { page: CampaignPage }): ReactNode {
  if (!page.verdict) return undefined
  const inputs = createInputsFigure(page.verdict)
  const coefficients = createCoefficientsFigure(page.verdict)
  const errors = listErrorFigures(page.verdict, findEvaluation(page)?.confusion !== undefined)
  return (
    <>
      {inputs && toCard(inputs)}
      {coefficients && toCard(coefficients)}
      <Columns>{errors.map(toCard)}</Columns>
    </>
  )
}

function toCard({ title, description, content, notes }: Figure): ReactNode {
  return (
    <Card key={title} title={title} description={description}>
      {content.map(toReact)}
      <Notes notes={notes} />
    </Card>
  )
}
