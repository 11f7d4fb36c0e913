// Lays out a verdict for the campaign page and the report: the overall scores, and a table with a plot in each row.
import { type ColumnKey, describeVerdict } from '#insights/verdict/describe.ts'
import { describeBaseline } from '#insights/verdict/describe-sentence.ts'
import { capitalize } from '#insights/verdict/format.ts'
import type { Scores, FederationVerdict } from '#insights/verdict/verdict.ts'

/** In drawing order. The start is often so bad that it would squeeze the others together. */
const PLOTTED = ['baseline', 'alone', 'federated'] as const
type Mark = (typeof PLOTTED)[number]

/** A narrow screen shows only the first ones without scrolling. */
const COLUMNS: ColumnKey[] = ['alone', 'federated', 'difference', 'baseline', 'start', 'samples']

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
  attributes: Record<string, string | undefined>
}

export interface VerdictView {
  title: string
  sentence: string
  /** The rest of the verdict's text, after `sentence`. */
  further: string
  caption: string
  scores: { kind: string; label: string; value: string; note: string }[]
  /** Of `cells`. */
  header: string[]
  /** The nodes, then the overall scores. Empty if no node is listed. */
  rows: { name: string; isLead: boolean; cells: string[]; badge: Badge | undefined; shapes: Shape[] }[]
  notes: readonly string[]
}

export function createVerdictView(verdict: FederationVerdict): VerdictView {
  const { sentences, caption, columns, rows, nextSteps, notes } = describeVerdict(verdict)
  const { nodes, own } = verdict.seeds ?? verdict
  // Highlight the same scores as the verdict's first sentence, which prefers the nodes' own data to the test set.
  const isOwn = own?.overAlone !== undefined
  const lead = rows.length - (isOwn ? 2 : 1)
  const lines = rows.map((row) => row.scores)
  const shown = COLUMNS.flatMap((key) => columns.filter((column) => column.key === key))
  const scores = listScoreLabels(verdict).flatMap(([kind, label, note]) => {
    const value = rows[lead]?.cells[kind]
    return value ? { kind, label, value, note: isOwn ? `${note}, on the nodes' own data` : note } : []
  })
  return {
    title: verdict.notCompared ? 'Result' : 'Did federating help?',
    sentence: sentences[0] ?? '',
    further: sentences.slice(1).join(' '),
    caption: scores.length > 0 ? caption : '',
    scores,
    header: shown.map(({ title }) => capitalize(title)),
    rows: (nodes.length > 0 ? rows : []).map(({ cells, effect }, index) => ({
      name: index >= nodes.length ? capitalize(cells.node) : cells.node,
      isLead: index === lead,
      cells: shown.map(({ key }) => cells[key]),
      badge: nodes[index]?.skipped ? BADGES.Skipped : effect && BADGES[effect],
      shapes: plotScores(lines[index] ?? {}, lines, verdict.better),
    })),
    notes: [...nextSteps, ...notes],
  }
}

function listScoreLabels(verdict: FederationVerdict): [ColumnKey, label: string, note: string][] {
  return [
    ['baseline', 'Baseline', capitalize(describeBaseline(verdict))],
    ['start', 'Starting version', 'Before round 1'],
    ['alone', 'Each node alone', 'Same number of steps'],
    verdict.notCompared === 'NoTraining'
      ? ['federated', 'Model', 'Not trained here']
      : ['federated', 'Federated', verdict.isPersonal ? 'Personal models' : 'Trained together'],
  ]
}

/** All rows share one axis, on which better is to the right. */
function plotScores(scores: Scores, all: readonly Scores[], better: FederationVerdict['better']): Shape[] {
  const values = all.flatMap((each) => PLOTTED.flatMap((mark) => each[mark] ?? []))
  const low = Math.min(...values)
  const high = Math.max(...values)
  const [baseline, alone, federated] = PLOTTED.map((mark) => {
    const value = scores[mark]
    if (value === undefined) return undefined
    const share = high > low ? (value - low) / (high - low) : 0.5
    return `${(100 * (better === 'Lower' ? 1 - share : share)).toFixed(1)}%`
  })
  const draw = (tag: Shape['tag'], kind: Shape['kind'], attributes: Shape['attributes']) =>
    Object.values(attributes).includes(undefined) ? [] : [{ tag, kind, attributes }]
  return [
    ...draw('line', 'baseline', { x1: baseline, x2: baseline, y1: '0', y2: '100%' }),
    ...draw('line', 'gain', { x1: alone, x2: federated, y1: '50%', y2: '50%' }),
    ...draw('circle', 'alone', { cx: alone, cy: '50%', r: '5.5' }),
    ...draw('circle', 'federated', { cx: federated, cy: '50%', r: '5' }),
  ]
}
