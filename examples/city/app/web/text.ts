import type { Route } from '../routes.ts'
import type { RoadView } from '../view.ts'

export const ROAD_STATES: Record<RoadView['state'], string> = {
  free: 'Free',
  slow: 'Slow',
  jammed: 'Jammed',
  stale: 'Stale',
  missing: 'No forecast',
}

export function formatDuration(seconds: number): string {
  const whole = Math.round(seconds)
  return whole < 60 ? `${whole} s` : `${Math.floor(whole / 60)} min ${whole % 60} s`
}

export function formatRoute({ junctions }: Route): string {
  return junctions.join(' → ')
}
