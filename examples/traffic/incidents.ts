/* Reads when and where make_data.py blocked a lane. */
import { join } from 'node:path'

import { readLines } from '../prepared.ts'
import { DATA } from './history.ts'

export interface Incident {
  readonly segment: string
  /** Minutes of the day, with fractions. The stopping vehicle may enter later than this if the lane is full. */
  readonly start: number
  readonly end: number
}

export function readIncidents(day: number, folder = DATA): Incident[] {
  return readLines(join(folder, `incidents${day}.csv`), 'with header').map((line) => {
    const [segment = '', start, duration] = line.split(',')
    return { segment, start: Number(start) / 60, end: (Number(start) + Number(duration)) / 60 }
  })
}
