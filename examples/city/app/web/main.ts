// The page: follows the application's view of the city for the chosen trip.
import type { CityMap } from '../city-map.ts'
import type { View } from '../view.ts'
import { find, html } from './dom.ts'
import { MapDrawing } from './map.ts'
import { showPanels } from './panels.ts'

const RETRY_MS = 1000
/** The application repeats an unchanged view every 5 s. */
const SILENCE_MS = 15_000

const map = (await (await fetch('map.json')).json()) as CityMap
const drawing = new MapDrawing(map, chooseJunction)
const from = createChoice('from', 0)
const to = createChoice('to', -1)
let nextChoice = from
let events: EventSource | undefined
let timer: number | undefined
let view: View | undefined
connect()

function createChoice(id: string, defaultIndex: number): HTMLSelectElement {
  const select = find(id) as HTMLSelectElement
  const names = map.junctions.map(({ name }) => name)
  select.append(...names.map((name) => html('option', {}, name)))
  select.value = names.at(defaultIndex) ?? ''
  select.addEventListener('change', connect)
  return select
}

/** Clicks set the origin and the destination in turn. */
function chooseJunction(name: string): void {
  nextChoice.value = name
  nextChoice = nextChoice === from ? to : from
  connect()
}

/** EventSource gives up after an error status and does not notice silence, so the page reconnects by itself. */
function connect(): void {
  events?.close()
  events = new EventSource(`events?${new URLSearchParams({ from: from.value, to: to.value }).toString()}`)
  events.onmessage = ({ data }: MessageEvent<string>) => {
    render(JSON.parse(data) as View)
    schedule(disconnect, SILENCE_MS)
  }
  events.onerror = disconnect
  schedule(disconnect, SILENCE_MS)
}

function disconnect(): void {
  events?.close()
  schedule(connect, RETRY_MS)
  if (!view) return
  render({
    ...view,
    problem: 'the page has lost its connection to the application',
    roads: view.roads.map(({ name, plan }) => ({ name, plan, state: 'stale' })),
    training: undefined,
    districts: view.districts.map((district) => ({ ...district, state: 'unknown', isWatched: false })),
    incidents: view.incidents.map((incident) => ({ ...incident, isStale: true })),
  })
}

function schedule(action: () => void, delayMs: number): void {
  window.clearTimeout(timer)
  timer = window.setTimeout(action, delayMs)
}

function render(next: View): void {
  view = next
  drawing.update(next)
  showPanels(next)
}
