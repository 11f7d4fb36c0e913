// Draws the map as SVG, in meters. Traffic keeps right, and routes run along the middle of the street.
import type { CityMap, RoadSegment } from '../city-map.ts'
import type { Route } from '../routes.ts'
import type { View } from '../view.ts'
import { find, html, show, svg } from './dom.ts'
import { ROAD_STATES } from './text.ts'

interface Point {
  readonly x: number
  readonly y: number
}

/** Leaves room for markers beside the outer streets. */
const MARGIN = 80
const JUNCTION_RADIUS = 25
/** Distances from the middle of the street. */
const DISTANCE = { lane: 19, curb: 52 }

const MARKERS = {
  incident: { text: '!', outline: 'M0-35 32 21H-32Z', name: 'Blocked lane' },
  relief: { text: 'R', outline: 'M-18-18H18V18H-18Z', name: 'Signal on the relief plan' },
  station: { text: '', outline: 'M-9-24H9V-9H24V9H9V24H-9V9H-24V-9H-9Z', name: 'Rescue station' },
}

export class MapDrawing {
  readonly #map: CityMap
  readonly #points: Map<string, Point>
  readonly #segments: Map<string, RoadSegment>

  constructor(map: CityMap, onChoose: (junction: string) => void) {
    const width = Math.max(...map.junctions.map(({ x }) => x))
    const height = Math.max(...map.junctions.map(({ y }) => y))
    this.#map = map
    this.#points = new Map(map.junctions.map(({ name, x, y }) => [name, { x, y: height - y }]))
    this.#segments = new Map(map.segments.map((segment) => [segment.name, segment]))
    find('map').setAttribute('viewBox', `${-MARGIN} ${-MARGIN} ${width + 2 * MARGIN} ${height + 2 * MARGIN}`)
    show(
      'map',
      svg('g', { class: 'district' }, svg('rect', { width, height })),
      ...map.segments.map((segment) => drawLine('street', this.#at(segment.from), this.#at(segment.to))),
      ...['districts', 'roads', 'routes', 'junctions', 'markers'].map((id) => svg('g', { id: `map-${id}` })),
    )
    show('map-junctions', ...map.junctions.map(({ name }) => this.#drawJunction(name, onChoose)))
    showLegend()
  }

  update({ roads, districts, incidents, route }: View): void {
    show('map-districts', ...districts.map(({ name, node }) => this.#drawDistrict(name, node)))
    show(
      'map-roads',
      ...roads.map(({ name, state }) => {
        const road = drawRoad(
          state,
          this.#beside(name, 0.13, DISTANCE.lane),
          this.#beside(name, 0.87, DISTANCE.lane),
        )
        road.append(svg('title', {}, `${name}: ${ROAD_STATES[state]}`))
        return road
      }),
    )
    const emergencies = incidents.map((incident) => this.#drawRoute('route emergency', incident.route))
    show('map-routes', this.#drawRoute('route', route), ...emergencies)
    const station = this.#at(this.#map.station)
    const relieved = roads.filter(({ plan, state }) => plan === 'relief' && state !== 'stale')
    show(
      'map-markers',
      drawMarker('station', { x: station.x, y: station.y + DISTANCE.curb }),
      ...relieved.map(({ name }) => drawMarker('relief', this.#beside(name, 0.7, DISTANCE.curb))),
      ...incidents.map(({ segment }) =>
        drawMarker('incident', this.#beside(segment, 0.45, 2 * DISTANCE.lane)),
      ),
    )
    for (const junction of find('map-junctions').children)
      junction.classList.toggle('chosen', [route.from, route.to].includes(junction.textContent))
  }

  #at(junction: string | undefined): Point {
    return this.#points.get(junction ?? '') ?? { x: 0, y: 0 }
  }

  /** The point at a fraction of a segment's length, `offset` to the right of it. */
  #beside(name: string, fraction: number, offset: number): Point {
    const segment = this.#segments.get(name)
    const from = this.#at(segment?.from)
    const to = this.#at(segment?.to)
    const dx = to.x - from.x
    const dy = to.y - from.y
    const side = offset / Math.hypot(dx, dy)
    return { x: from.x + fraction * dx - side * dy, y: from.y + fraction * dy + side * dx }
  }

  #drawJunction(name: string, onChoose: (junction: string) => void): Element {
    const parts = [svg('circle', { r: JUNCTION_RADIUS }), svg('text', {}, name)]
    const junction = svg('g', { class: 'junction', transform: moveTo(this.#at(name)) }, ...parts)
    junction.addEventListener('click', () => onChoose(name))
    return junction
  }

  /** Labels the district's outermost block. */
  #drawDistrict(name: string, node = ''): Element {
    const middles = this.#map.segments
      .filter(({ district }) => district === name)
      .map((segment) => this.#beside(segment.name, 0.5, 0))
    const findOuter = (values: number[], isLow: boolean): number =>
      [...new Set(values)].sort((a, b) => a - b).at(isLow ? 1 : -2) ?? 0
    const x = findOuter(
      middles.map(({ x }) => x),
      name.endsWith('west'),
    )
    const y = findOuter(
      middles.map(({ y }) => y),
      name.startsWith('north'),
    )
    const lines = [svg('text', { y: -14 }, name), svg('text', { class: 'node', y: 16 }, node)]
    return svg('g', { class: 'district', transform: moveTo({ x, y }) }, ...lines)
  }

  #drawRoute(kind: string, { junctions }: Route): Element {
    const points = junctions.map((name) => this.#at(name)).map(({ x, y }) => `${x},${y}`)
    return svg('polyline', { class: kind, points: points.join(' ') })
  }
}

const moveTo = ({ x, y }: Point): string => `translate(${x} ${y})`

function drawLine(kind: string, from: Point, to: Point): Element {
  return svg('line', { class: kind, x1: from.x, y1: from.y, x2: to.x, y2: to.y })
}

function drawRoad(state: string, from: Point, to: Point): Element {
  const lines = [drawLine('lane', from, to), drawLine('marks', from, to)]
  return svg('g', { class: 'road', 'data-state': state }, ...lines)
}

function drawMarker(kind: keyof typeof MARKERS, point: Point): Element {
  const { text, outline } = MARKERS[kind]
  const parts = [svg('path', { d: outline }), svg('text', {}, text)]
  return svg('g', { class: `marker ${kind}`, transform: moveTo(point) }, ...parts)
}

function showLegend(): void {
  const left = { x: -28, y: 0 }
  const middle = { x: 0, y: 0 }
  const right = { x: 28, y: 0 }
  const item = (symbol: Element, name: string): Element =>
    html('li', {}, svg('svg', { viewBox: '-40 -36 80 66', 'aria-hidden': 'true' }, symbol), name)
  show(
    'legend',
    ...Object.entries(ROAD_STATES).map(([state, name]) => item(drawRoad(state, left, right), name)),
    item(drawLine('route', left, right), 'Your route'),
    item(drawLine('route emergency', left, right), 'Emergency route'),
    ...(['incident', 'relief', 'station'] as const).map((kind) =>
      item(drawMarker(kind, middle), MARKERS[kind].name),
    ),
    html('li', {}, 'Traffic keeps right.'),
  )
}
