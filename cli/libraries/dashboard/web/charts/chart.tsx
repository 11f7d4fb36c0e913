// A chart with its legend, its accessible name, and its values as a table.
import { Checkbox, useComputedColorScheme } from '@mantine/core'
import { type ReactNode, useEffect, useRef } from 'react'
import {
  type ChartSpec,
  describeChart,
  formatX,
  formatY,
  getMarker,
  type Series,
} from '#dashboard/display/chart.ts'
import { getSeriesColor, type Scheme } from '#dashboard/display/palette.ts'
import { applyScale } from '#dashboard/display/scale.ts'
import { DataTable } from '../components/data-table.tsx'
import { Disclosure, Empty, Notes } from '../components/layout.tsx'
import { setQuery, useWholeQuery } from '../data/use-query.ts'
import type { Drawing } from './draw.ts'

function useScheme(): Scheme {
  return useComputedColorScheme('light', { getInitialValueInEffect: false })
}

export function Canvas({ spec, className }: { spec: ChartSpec; className: string }): ReactNode {
  const canvas = useRef<HTMLCanvasElement>(null)
  const drawing = useRef<Drawing>(undefined)
  const scheme = useScheme()
  useEffect(() => {
    const created = canvas.current ? tributaryCharts.createDrawing(canvas.current, spec.type) : undefined
    drawing.current = created
    return () => created?.destroy()
  }, [spec.type])
  // Every poll creates new objects, so only the content tells whether there is anything to redraw.
  const content = JSON.stringify(spec)
  useEffect(() => drawing.current?.update(JSON.parse(content) as ChartSpec, scheme), [content, scheme])
  return (
    <div className={className}>
      <canvas ref={canvas} role="img" aria-label={describeChart(spec)} />
    </div>
  )
}

export function Marker({ style, glyph }: { style: Series['style']; glyph?: string | undefined }): ReactNode {
  return (
    <span aria-hidden className="marker" style={{ color: getSeriesColor(useScheme(), style) }}>
      {glyph ?? getMarker(style)}
    </span>
  )
}

interface Props {
  spec: ChartSpec
  /** Shown if no series has a point. */
  empty: string
  size?: 'small' | 'medium' | 'large'
}

export function Chart({ spec, empty, size = 'medium' }: Props): ReactNode {
  const { title, unit } = spec.y
  const logarithmic = useWholeQuery().getAll('log')
  if (spec.series.every(({ points }) => points.length === 0)) return <Empty>{empty}</Empty>
  const barGlyph = ({ style }: Series): string => (style === 0 ? '■' : '□')
  const isScalable = spec.type === 'line' && unit === 'number'
  const isLogarithmic = isScalable && logarithmic.includes(title)
  const scaled = applyScale(spec, isLogarithmic)
  const toggled = isLogarithmic ? logarithmic.filter((each) => each !== title) : [...logarithmic, title]
  return (
    <div>
      <Canvas spec={scaled.spec} className={`chart ${size}`} />
      {spec.series.length > 1 && (
        <ul className="legend" aria-label="Legend">
          {spec.series.map((series) => (
            <li key={series.style}>
              <Marker style={series.style} glyph={spec.type === 'bar' ? barGlyph(series) : undefined} />
              {series.label}
            </li>
          ))}
        </ul>
      )}
      <Notes notes={scaled.notes} />
      <div className="chart-footer">
        {isScalable && (
          <Checkbox
            size="xs"
            radius="sm"
            label="Logarithmic scale"
            checked={isLogarithmic}
            onChange={() => setQuery({ log: toggled })}
          />
        )}
        <Disclosure title="Show values">
          <Values spec={spec} />
        </Disclosure>
      </div>
    </div>
  )
}

function Values({ spec }: { spec: ChartSpec }): ReactNode {
  const xs = new Set(spec.series.flatMap(({ points }) => points.map(({ x }) => x)))
  const columns = spec.series.map(({ label, points }) => {
    const values = Map.groupBy(points, ({ x }) => x)
    // Several rounds can end in the same second.
    const cell = (x: number): string =>
      (values.get(x) ?? [undefined]).map((point) => formatY(spec, point)).join(', ')
    return { title: label, isNumeric: true, cell }
  })
  return (
    <DataTable
      label={`Values of ${spec.y.title}`}
      rows={[...xs].sort((a, b) => a - b)}
      rowKey={String}
      columns={[{ title: spec.x.title, cell: (x) => formatX(spec, x) }, ...columns]}
    />
  )
}
