// Lays out a verdict for the campaign page and the report: the overall scores, and a table with a plot in each row.
import { describeVerdict, formatBaselineType } from '#insights/verdict/describe.ts'
import type { Scores, Verdict } from '#insights/verdict/verdict.ts'

/** In drawing order. The start is often so bad that it would squeeze the others together. */
const PLOTTED = ['baseline', 'alone', 'federated'] as const
type Mark = (typeof PLOTTED)[number]

/** A narrow screen shows only the first ones without scrolling. */
const COLUMNS = ['alone', 'federated', 'difference', 'baseline', 'start', 'samples']

const BADGES = {
  Helped: { text: 'Helped', tone: 'good' },
  Hurt: { text: 'Hurt', tone: 'bad' },
  Noise: { text: 'Noise', tone: 'neutral' },
  Unknown: { text: 'Too few samples', tone: 'neutral' },
  Skipped: { text: 'Left out', tone: 'neutral' },
} as const
type Badge = (typeof BADGES)[keyof typeof BADGES]

/** An SVG element. Its attributes are percentages, because the pages' security policy forbids inline styles. */
export interface Shape {
  tag: 'line' | 'circle'
  kind: Mark | 'gain'
  attributes: Record<string, string>
}

export interface VerdictView {
  title: string
  sentence: string
  caption: string
  scores: { kind: string; label: string; value: string; note: string }[]
  /** Of `cells`. */
  header: string[]
  /** The nodes, then the overall scores. Empty if no node is listed. */
  rows: { name: string; cells: string[]; badge: Badge | undefined; shapes: Shape[] }[]
  notes: readonly string[]
}

export function createVerdictView(verdict: Verdict): VerdictView {
  const { sentence, caption, header, rows, notes } = describeVerdict(verdict)
  const { nodes, overall, notCompared } = verdict
  const lines = [...nodes, overall]
  const columns = COLUMNS.map((title) => header.indexOf(title)).filter((column) => column >= 0)
  const select = (cells: readonly string[]): string[] => columns.map((column) => cells[column] ?? '')
  const scores = listScoreLabels(verdict).flatMap(([kind, label, note]) => {
    const value = rows.at(-1)?.cells[header.indexOf(kind)]
    return value ? { kind, label, value, note } : []
  })
  return {
    title: notCompared ? 'Result' : 'Did federating help?',
    sentence,
    caption: scores.length > 0 ? caption : '',
    scores,
    header: select(header).map(capitalize),
    rows: (nodes.length > 0 ? rows : []).map(({ cells, effect }, index) => ({
      name: index === nodes.length ? 'Overall' : (cells[0] ?? ''),
      cells: select(cells),
      badge: nodes[index]?.skipped ? BADGES.Skipped : effect && BADGES[effect],
      shapes: plotScores(lines[index] ?? {}, lines, verdict.better),
    })),
    notes,
  }
}

const capitalize = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1)

/** Each starts with the title of its column. */
function listScoreLabels({ baselineType = '', isPersonal }: Verdict): [string, string, string][] {
  return [
    ['baseline', 'Baseline', capitalize(formatBaselineType(baselineType))],
    ['start', 'Starting version', 'Before round 1'],
    ['alone', 'Each node alone', 'Same number of steps'],
    ['federated', 'Federated', isPersonal ? 'Personal models' : 'Trained together'],
    ['model', 'Model', 'Not trained here'],
  ]
}

/** All rows share one axis, on which better is to the right. */
function plotScores(scores: Scores, all: readonly Scores[], better: Verdict['better']): Shape[] {
  const values = all.flatMap((each) => PLOTTED.flatMap((mark) => each[mark] ?? []))
  const [low, high] = [Math.min(...values), Math.max(...values)]
  const [baseline, alone, federated] = PLOTTED.map((mark) => {
    const value = scores[mark]
    if (value === undefined) return undefined
    const share = high > low ? (value - low) / (high - low) : 0.5
    return `${(100 * (better === 'Lower' ? 1 - share : share)).toFixed(1)}%`
  })
  const shapes: (Shape | '' | undefined)[] = [
    baseline && {
      tag: 'line',
      kind: 'baseline',
      attributes: { x1: baseline, x2: baseline, y1: '0', y2: '100%' },
    },
    alone &&
      federated && {
        tag: 'line',
        kind: 'gain',
        attributes: { x1: alone, x2: federated, y1: '50%', y2: '50%' },
      },
    alone && { tag: 'circle', kind: 'alone', attributes: { cx: alone, cy: '50%', r: '5.5' } },
    federated && { tag: 'circle', kind: 'federated', attributes: { cx: federated, cy: '50%', r: '5' } },
  ]
  return shapes.filter((shape) => typeof shape === 'object')
}
