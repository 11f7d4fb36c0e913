// Renders a comparison as one HTML file that needs no network. Its content security policy allows only its own script
// and style sheet. Every string from the cluster passes through `escape`, or is JSON that cannot end its element.
import { createHash } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Comparison } from '#insights/comparison/comparison.ts'
import { ASSET_DIRECTORY } from '../asset-directory.ts'
import { getMarker } from '../display/chart.ts'
import { type ComparisonRow, type ComparisonTable, createComparisonTables } from '../display/comparison.ts'
import { X_AXES } from '../display/curves.ts'
import { pluralize } from '../display/format.ts'
import { escape } from './escape.ts'
import { renderExplanation } from './explanation.ts'
import { STYLE } from './style.ts'
import { renderVerdict } from './verdict.ts'

export async function renderComparisonHtml(
  comparison: Comparison,
  assetDirectory = ASSET_DIRECTORY,
): Promise<string> {
  const verdicts = comparison.campaigns.map(renderVerdict).join('')
  const explanations = comparison.campaigns.map(renderExplanation).join('')
  // The details of several campaigns would push their comparison far down.
  const [early, late] = comparison.campaigns.length > 1 ? ['', explanations] : [explanations, '']
  const script = await readAssets(
    assetDirectory,
    comparison.metrics.length > 0 ? ['charts.js', 'report.js'] : [],
  )
  const style = STYLE + (await readAssets(assetDirectory, verdicts || explanations ? ['verdict.css'] : []))
  const policy = `default-src 'none'; script-src ${hash(script)}; style-src ${hash(style)}; base-uri 'none'; form-action 'none'`
  const title = `Comparison of ${pluralize(comparison.campaigns.length, 'campaign')}`
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="${policy}">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${title} · Tributary</title>
<style>${style}</style>
</head>
<body>
<main>
<h1>${title}</h1>
${verdicts}${early}
${script && renderCurves(comparison)}
${renderNotes(comparison)}
${createComparisonTables(comparison)
  .map((table) => renderTable(table, comparison))
  .join('\n')}${late}
</main>
<script type="application/json" id="data">${JSON.stringify(comparison).replaceAll('<', '\\u003c')}</script>
<script>${script}</script>
</body>
</html>
`
}

async function readAssets(directory: string, names: readonly string[]): Promise<string> {
  const read = (name: string): Promise<string> =>
    readFile(join(directory, name), 'utf8').catch((cause: unknown) => {
      const remedy = 'install the npm package of a release or, in a checkout, run `make deps`'
      throw new Error(`the report's script is not built (${directory} has no ${name}); ${remedy}`, { cause })
    })
  return (await Promise.all(names.map(read))).join('\n')
}

function hash(text: string): string {
  return `'sha256-${createHash('sha256').update(text).digest('base64')}'`
}

function renderNotes({ notes }: Comparison): string {
  if (notes.length === 0) return ''
  return `<section><h2>Notes</h2>${notes.map((note) => `<p>${escape(note)}</p>`).join('\n')}</section>`
}

function renderMarker(style: number | 'reference'): string {
  return `<span class="series-${style}" aria-hidden="true">${getMarker(style)}</span>`
}

/** Hidden until the script shows it. The script also writes the legend's labels. */
function renderCurves({ campaigns, metrics }: Comparison): string {
  const styles = [...campaigns.keys(), 'reference' as const]
  const axes = Object.entries(X_AXES).map(([name, { title }]) => `<option value="${name}">${title}</option>`)
  return `<noscript><p>The learning curves need JavaScript.</p></noscript>
<section id="curves" hidden>
<h2>Learning curves</h2>
<div class="controls">
<div><label for="metric">Metric</label> <select id="metric">${metrics.map(({ name }) => `<option>${escape(name)}</option>`).join('')}</select></div>
<div><label for="axis">Horizontal axis</label> <select id="axis">${axes.join('')}</select></div>
<label><input type="checkbox" id="logarithmic"> Logarithmic scale</label>
</div>
<div class="chart"><canvas id="chart" role="img"></canvas></div>
<ul id="legend" aria-label="Legend">${styles.map((style) => `<li>${renderMarker(style)} <span></span></li>`).join('')}</ul>
<p id="hidden-values" role="status"></p>
</section>`
}

function renderTable(
  { title, description, subject, rows, empty }: ComparisonTable,
  { campaigns }: Comparison,
): string {
  if (rows.length === 0) return `<section><h2>${title}</h2><p>${empty}</p></section>`
  const headings = campaigns.map(
    ({ label }, index) => `<th scope="col"><div>${renderMarker(index)} ${escape(label)}</div></th>`,
  )
  return `<section>
<h2>${title}</h2>${description ? `<p>${description}</p>` : ''}
<div class="scroller" role="group" aria-label="${title}, scrollable" tabindex="0"><table aria-label="${title}">
<thead><tr><th scope="col">${subject}</th>${headings.join('')}</tr></thead>
<tbody>
${rows.map(renderRow).join('\n')}
</tbody>
</table></div>
</section>`
}

function renderRow({ title, hint, cells }: ComparisonRow): string {
  const small = (text: string | undefined): string => (text ? `<small>${escape(text)}</small>` : '')
  const values = cells.map(
    ({ text, note, isBest }) =>
      `<td><div>${escape(text)}${isBest ? ' <strong>Best</strong>' : ''}${small(note)}</div></td>`,
  )
  return `<tr><th scope="row"><div>${escape(title)}${small(hint)}</div></th>${values.join('')}</tr>`
}
