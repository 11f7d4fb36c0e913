// Renders what a campaign's model uses and where it errs, with the markup of the campaign page.
import { formatCoverage } from '#crds/common/coverage.ts'
import type { ComparedCampaign } from '#insights/comparison/comparison.ts'
import { sum } from '#util/sum.ts'
import { createCoefficientsFigure } from '../display/coefficients.ts'
import {
  createInputsFigure,
  createMatrixFigure,
  type Figure,
  listErrorFigures,
} from '../display/explanation.ts'
import { pluralize } from '../display/format.ts'
import type { Markup } from '../display/markup.ts'
import { escape } from './escape.ts'

export function renderExplanation({ label, verdict, confusion }: ComparedCampaign): string {
  const inputs = verdict && createInputsFigure(verdict)
  const coefficients = verdict && createCoefficientsFigure(verdict)
  const errors = verdict ? listErrorFigures(verdict, confusion !== undefined) : []
  if (confusion) {
    // Nodes with few samples send no matrix, so the count may be below that of the verdict.
    const samples = pluralize(sum(confusion.rows.flatMap(({ predicted }) => predicted)), 'sample')
    const nodes = confusion.coverage ? formatCoverage(confusion.coverage) : 'the nodes'
    errors.push(createMatrixFigure(confusion.rows, `Round ${confusion.round}, on ${samples} of ${nodes}.`))
  }
  const render = ({ title, description, content, notes = [] }: Figure): string => `<section>
<h2>${escape(label)}: ${title}</h2><p>${escape(description)}</p>
${content.map(toHtml).join('\n')}
${notes.map((note) => `<p>${escape(note)}</p>`).join('\n')}
</section>`
  return (
    [inputs, coefficients].map((figure) => (figure ? render(figure) : '')).join('') +
    (errors.length > 0 ? `<div class="columns">${errors.map(render).join('')}</div>` : '')
  )
}

function toHtml(markup: Markup): string {
  if (typeof markup === 'string') return escape(markup)
  const attributes = Object.entries(markup.attributes).map(
    ([name, value]) => ` ${name === 'className' ? 'class' : name}="${escape(String(value))}"`,
  )
  return `<${markup.tag}${attributes.join('')}>${markup.children.map(toHtml).join('')}</${markup.tag}>`
}
