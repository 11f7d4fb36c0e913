// The colors of chart series, in the order of MARKERS. Each has a contrast of at least 4.5:1 with its theme's surface.

export const PALETTES = {
  light: {
    series: '#2563eb #c2410c #047857 #9333ea #be185d #0e7490 #a16207 #4d7c0f #dc2626 #475569'.split(' '),
    text: '#566173',
    grid: '#e8ebf0',
    surface: '#ffffff',
  },
  dark: {
    series: '#60a5fa #fb923c #34d399 #c084fc #f472b6 #22d3ee #facc15 #a3e635 #f87171 #cbd5e1'.split(' '),
    text: '#9aa6b8',
    grid: '#283142',
    surface: '#161c27',
  },
}
export type Scheme = keyof typeof PALETTES

export function getSeriesColor(scheme: Scheme, style: number | 'reference'): string {
  const { series, text } = PALETTES[scheme]
  return style === 'reference' ? text : (series[style] ?? text)
}
