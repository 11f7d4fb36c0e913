/*
 * Generates raw station logs in everyday units, with one row per minute and road segment. Each node gets three days of
 * its district's data; the fourth day is the test set.
 */
import { join } from 'node:path'

import { type PreparedData, type PrepareRequest, readLines } from '../prepared.ts'
import { DATA, formatTime, type LogRow, writeDistricts } from '../traffic/history.ts'

const HEADER = 'time,segment,speed,density,entered,left,waiting,service,limit,length,signals'
/** Averaging window for the level of service. A single minute mostly reflects the traffic light phase. */
const MEAN_MINUTES = 5

interface Station {
  readonly district: string
  /** Meters per second. */
  readonly limit: number
  /** The station's constant CSV columns. */
  readonly site: string
  /** Density and speed (as a fraction of the limit) in the most recent minutes. */
  readonly minutes: { readonly density: number; readonly speed: number }[]
}

export function prepare(request: PrepareRequest): PreparedData {
  return writeDistricts(request, HEADER, generateLog)
}

function* generateLog(day: number): Generator<LogRow> {
  const stations = readStations()
  for (const line of readLines(join(DATA, `day${day}.csv.gz`), 'with header')) {
    const [minute = '', name = '', metersPerSecond = '', density = '', entered, left, waiting] =
      line.split(',')
    const station = stations.get(name)
    if (!station) throw new Error(`day ${day}: unknown segment ${name}`)
    // Speed is empty for a minute without vehicles.
    const speed = metersPerSecond === '' ? '' : (Number(metersPerSecond) * 3.6).toFixed(1)
    const service = updateServiceLevel(station, Number(metersPerSecond), Number(density)).toFixed(4)
    const measured = [speed, density, entered, left, waiting, service]
    const row = [formatTime(day, Number(minute)), name, ...measured, station.site].join(',')
    yield { district: station.district, row }
  }
}

function readStations(): Map<string, Station> {
  const lines = readLines(join(DATA, 'segments.csv'), 'with header')
  return new Map(
    lines.map((line) => {
      const [name = '', , , length = '', metersPerSecond, signals = '', , , district = ''] = line.split(',')
      const limit = Number(metersPerSecond)
      return [
        name,
        { district, limit, site: [(limit * 3.6).toFixed(0), length, signals].join(','), minutes: [] },
      ]
    }),
  )
}

/** Records a minute. Returns the recent mean speed as a fraction of the limit, or 1 if the road was empty. */
function updateServiceLevel({ minutes, limit }: Station, speed: number, density: number): number {
  minutes.push({ density, speed: Math.min(speed / limit, 1) })
  if (minutes.length > MEAN_MINUTES) minutes.shift()
  const vehicles = minutes.reduce((sum, minute) => sum + minute.density, 0)
  return vehicles > 0 ? minutes.reduce((sum, minute) => sum + minute.density * minute.speed, 0) / vehicles : 1
}
