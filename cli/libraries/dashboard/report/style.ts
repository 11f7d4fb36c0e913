// The report's style sheet. It follows the system's theme, and prints in the light one.
import { PALETTES, type Scheme } from '../display/palette.ts'

function listVariables(scheme: Scheme): string {
  const { series, text, grid, surface } = PALETTES[scheme]
  const colors = series.map((color, index) => `--series-${index}: ${color};`).join(' ')
  return `color-scheme: ${scheme}; --muted: ${text}; --border: ${grid}; --surface: ${surface}; ${colors} --busy: var(--series-0); --alone: var(--series-1); --control-border: ${text};`
}

export const STYLE = `
:root { ${listVariables('light')} --page: #f5f7fa; --text: #182130; --best: #0a6b47; --bad: #b42318; --busy-tint: #e8effe;
  --raised: #f7f9fb; --busy-fill: #3b76f0; --warn-fill: #e99a16; }
@media screen and (prefers-color-scheme: dark) {
  :root { ${listVariables('dark')} --page: #0e131b; --text: #e5e9f0; --best: #63d9a6; --bad: #ff9c94; --busy-tint: #182a4a; --raised: #1b2330; }
}
${PALETTES.light.series.map((_, index) => `.series-${index} { color: var(--series-${index}); }`).join('\n')}
body { margin: 0; background: var(--page); color: var(--text); overflow-wrap: anywhere;
  font: 14px/1.5 Inter, -apple-system, BlinkMacSystemFont, 'Segoe UI', Roboto, 'Liberation Sans', system-ui, sans-serif; }
main { max-width: 1200px; margin: 0 auto; padding: 24px 12px; }
h1 { margin: 0; font-size: 24px; }
h2 { margin: 0; font-size: 16px; }
p { margin: 4px 0; color: var(--muted); }
section { margin-top: 16px; padding: 16px; border: 1px solid var(--border); border-radius: 8px; background: var(--surface); }
.controls, #legend { display: flex; flex-wrap: wrap; align-items: center; gap: 4px 16px; margin: 8px 0; padding: 0; }
#legend { justify-content: center; list-style: none; }
select { max-width: 220px; padding: 4px; font: inherit; }
.chart { position: relative; height: min(380px, 80vw); }
.scroller { overflow-x: auto; }
table { width: 100%; border-collapse: collapse; font-variant-numeric: tabular-nums; }
th, td { padding: 8px 16px 8px 0; font-weight: 400; text-align: left; }
th > div, td > div { width: max-content; max-width: 12rem; }
tr > :first-child { width: 19rem; }
tr > :first-child > div { max-width: min(18rem, 50vw); }
td { width: 12rem; }
tbody tr { border-top: 1px solid var(--border); }
thead th, small { color: var(--muted); font-size: 13px; }
small { display: block; }
strong, [data-tone='good'] { color: var(--best); }
[data-tone='bad'] { color: var(--bad); }
dd { margin: 0; }
.stat-value { font-size: 24px; font-weight: 600; }
.verdict-table tr > * { width: auto; white-space: nowrap; }
.verdict-table th > div { white-space: normal; }
.columns { display: grid; grid-template-columns: repeat(auto-fit, minmax(min(100%, 340px), 1fr)); column-gap: 16px; }
:where(.matrix) tr > :nth-child(n) { width: auto; text-align: center; white-space: nowrap; }
[data-numeric] { text-align: right; }
summary { padding: 4px 0; cursor: pointer; }
@media print { section { break-inside: avoid; } th > div, td > div { width: auto; } }
`
