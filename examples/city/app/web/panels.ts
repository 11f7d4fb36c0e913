// The text beside the map. It says everything that the map shows.
import type { Route } from '../routes.ts'
import type { DistrictView, RoadView, View } from '../view.ts'
import { type Child, html, show } from './dom.ts'
import { formatDuration, formatRoute, ROAD_STATES } from './text.ts'

const NODE_STATES: Record<DistrictView['state'], { label: string; tone: string; notice?: string }> = {
  live: { label: 'Live', tone: 'good' },
  unknown: { label: 'Unknown', tone: '' },
  waiting: { label: 'Waiting', tone: '', notice: 'No predictions have arrived yet for' },
  training: { label: 'Training', tone: 'warn' },
  silent: {
    label: 'No readings',
    tone: 'warn',
    notice: 'Predictions have stopped, so the roads are stale in',
  },
  unreachable: {
    label: 'Unreachable',
    tone: 'bad',
    notice: 'The edge node is unreachable, so the roads are stale in',
  },
}

const list = new Intl.ListFormat('en')
const paragraph = (kind: string, ...children: Child[]): Element => html('p', { class: kind }, ...children)
const badge = (tone: string, text: string): Element => html('span', { class: `badge ${tone}` }, text)
const tableRow = (...cells: Child[]): Element => html('tr', {}, ...cells.map((cell) => html('td', {}, cell)))

export function showPanels(view: View): void {
  showConnection(view)
  show('training', ...describeTraining(view))
  show('trip', ...describeTrip(view))
  showIncidents(view)
  show('signals', ...describeSignals(view.roads))
  show('nodes', ...view.districts.map(describeDistrict))
  show('roads', ...view.roads.map(describeRoad))
}

function showConnection({ problem, districts }: View): void {
  show('connection', problem === undefined ? badge('good', 'Connected') : badge('bad', 'Not connected'))
  const notices = Object.entries(NODE_STATES).flatMap(([state, { notice }]) => {
    const names = districts.filter((district) => district.state === state).map(({ name }) => name)
    return notice && names.length > 0 ? [`${notice} the ${list.format(names)}.`] : []
  })
  if (problem !== undefined) show('notice', `Nothing here is current: ${problem}. Retrying.`)
  else show('notice', ...(notices.length > 0 ? [notices.join(' ')] : []))
}

function describeTraining({ training, districts }: View): Child[] {
  if (!training) return []
  const steps = [
    ['Train the forecast', training.forecast],
    ['Train the detector', training.detector],
  ] as const
  const max = districts.length
  const done = steps.filter(([, value]) => value === max).length
  const items = steps.map(([name, value]) =>
    html(
      'li',
      {},
      html('p', {}, html('strong', {}, name), `: done on ${value} of ${max} nodes`),
      html('progress', { value, max, 'aria-label': name }),
    ),
  )
  return [
    html('h2', {}, `The first training: ${done} of ${steps.length} steps are done`),
    html('ol', {}, ...items),
    ...(districts.some(({ state }) => state === 'unreachable')
      ? [paragraph('caveat', 'A round may be waiting for an unreachable node.')]
      : []),
    paragraph(
      'muted',
      'This takes a few minutes, and a model predicts nothing until it is trained. The terminal of ',
      html('code', {}, 'tributary run'),
      ' or ',
      html('code', {}, 'kubectl -n city get federatedrounds'),
      ' shows each round.',
    ),
  ]
}

function describeTrip({ route, usualRoute }: View): Child[] {
  if (route.segments.length === 0) return ['Choose two different junctions.']
  const saved = Math.round(usualRoute.seconds - route.seconds)
  const comparison = saved > 0 ? `${formatDuration(saved)} faster than` : 'as fast as'
  // A road without a forecast looks free, so it would be credited with a saving that nobody has predicted.
  const text = route.withoutForecast.length > 0 ? ' at best' : ` expected, ${comparison} the usual route`
  return [
    html(
      'p',
      {},
      html('span', { class: 'duration' }, formatDuration(route.seconds)),
      html('span', { class: 'muted' }, text),
    ),
    html('p', {}, formatRoute(route)),
    ...listCaveats(route),
  ]
}

function listCaveats({ segments, withoutForecast, blocked }: Route): Element[] {
  const guessed = `No current forecast for ${withoutForecast.length} of ${segments.length} roads: free flow is assumed.`
  return [
    ...(withoutForecast.length > 0 ? [paragraph('caveat', guessed)] : []),
    ...(blocked.length > 0 ? [paragraph('caveat', `Cannot avoid the blocked ${list.format(blocked)}.`)] : []),
  ]
}

function showIncidents({ incidents, districts }: View): void {
  const blocked = list.format(incidents.map(({ segment }) => segment))
  const unwatched = districts.filter(({ isWatched }) => !isWatched).map(({ name }) => name)
  show(
    'alert',
    blocked === '' ? 'No blocked lane is detected.' : badge('bad', `Lane blocked on ${blocked}`),
    ...(unwatched.length > 0 ? [` Not watched: ${list.format(unwatched)}.`] : []),
  )
  const items = incidents.map(({ segment, sinceMs, isStale, route }) =>
    html(
      'li',
      {},
      html(
        'p',
        {},
        html('strong', {}, segment),
        ` since ${new Date(sinceMs).toLocaleTimeString()}. Rescue takes ${formatDuration(route.seconds)}.`,
      ),
      paragraph('muted', formatRoute(route)),
      ...(isStale ? [paragraph('caveat', 'Stale: the lane may be clear by now.')] : []),
      ...listCaveats(route),
    ),
  )
  show('incidents', ...items)
}

function describeSignals(roads: readonly RoadView[]): Child[] {
  const stale = roads.filter(({ state, plan }) => state === 'stale' && plan !== undefined).length
  const unknown =
    stale > 0
      ? [paragraph('caveat', `Signals whose plan is unknown, because their roads are stale: ${stale}.`)]
      : []
  const relieved = roads.filter(
    ({ state, plan, desiredPlan }) => state !== 'stale' && [plan, desiredPlan].includes('relief'),
  )
  if (relieved.length === 0) return stale > 0 ? unknown : ['No signal is on the relief plan.']
  const badges = relieved.map((road) => badge('', `${road.name}${qualifyPlan(road)}`))
  return [
    paragraph('muted', 'On the relief plan, because a jam is forecast:'),
    paragraph('badges', ...badges),
    ...unknown,
  ]
}

function qualifyPlan({ state, plan, desiredPlan }: RoadView): string {
  if (state === 'stale') return ' (stale)'
  return desiredPlan === undefined || desiredPlan === plan ? '' : ` (${desiredPlan} is due)`
}

function describeDistrict({ name, node, state, forecastVersion, detectorVersion }: DistrictView): Element {
  const { label, tone } = NODE_STATES[state]
  const versions = [forecastVersion, detectorVersion].map((version) => (version ? `v${version}` : '–'))
  return tableRow(name, node ?? '–', ...versions, badge(tone, label))
}

function describeRoad(road: RoadView): Element {
  const factor = road.slowdown === undefined ? '' : `, ${road.slowdown.toFixed(1)} times the free-flow time`
  const plan = road.plan === undefined ? '–' : `${road.plan}${qualifyPlan(road)}`
  return tableRow(road.name, `${ROAD_STATES[road.state]}${factor}`, plan)
}
