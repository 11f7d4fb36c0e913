// Renders a campaign's verdict for the report, with the markup of the campaign page.
import type { ComparedCampaign } from '#insights/comparison/comparison.ts'
import { createVerdictView, type Shape, type VerdictView } from '../display/verdict.ts'
import { escape } from './escape.ts'

export function renderVerdict({ label, verdict }: ComparedCampaign): string {
  if (!verdict) return ''
  const view = createVerdictView(verdict)
  const scores = view.scores.map(
    ({ kind, label: name, value, note }) =>
      `<div data-kind="${kind}"><dt>${name}</dt><dd class="stat-value">${escape(value)}</dd><dd><small>${escape(note)}</small></dd></div>`,
  )
  return `<section>
<h2>${escape(label)}: ${view.title}</h2><p>${escape(view.caption)}</p>
<p class="verdict-sentence">${escape(view.sentence)}</p>${view.further && `<p class="verdict-further">${escape(view.further)}</p>`}
<dl class="verdict-scores">${scores.join('')}</dl>
${view.rows.length > 0 ? renderNodes(view, `Scores of ${escape(label)} by node`) : ''}
${view.notes.map((note) => `<p>${escape(note)}</p>`).join('\n')}
</section>`
}

function renderNodes({ header, rows }: VerdictView, title: string): string {
  const plot = (content: string): string => `<td class="verdict-plot" aria-hidden="true">${content}</td>`
  const headings = header.map((text) => `<th scope="col" data-numeric>${text}</th>`)
  const lines = rows.map(({ name, isLead, cells, badge, shapes }) =>
    [
      `<tr${isLead ? ' data-lead' : ''}><th scope="row"><div>${escape(name)}</div></th>`,
      `<td data-tone="${badge?.tone ?? ''}">${badge?.text ?? ''}</td>`,
      plot(`<svg>${shapes.map(renderShape).join('')}</svg>`),
      ...cells.map((cell) => `<td data-numeric>${escape(cell)}</td>`),
      '</tr>',
    ].join(''),
  )
  return `<div class="scroller" role="group" aria-label="${title}, scrollable" tabindex="0"><table class="verdict-table" aria-label="${title}">
<thead><tr><th scope="col">Node</th><th scope="col">Federating</th>${plot('<div><span>← worse</span><span>better →</span></div>')}${headings.join('')}</tr></thead>
<tbody>
${lines.join('\n')}
</tbody>
</table></div>`
}

function renderShape({ tag, kind, attributes }: Shape): string {
  const list = Object.entries(attributes).map(([name, value]) => `${name}="${value ?? ''}"`)
  return `<${tag} data-kind="${kind}" ${list.join(' ')}/>`
}
