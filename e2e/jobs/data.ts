// Generates the rows of each recipe. A site's number shifts its data, so that the nodes differ.
import type { Random } from '#training/random.ts'

export type Row = Record<string, number | string | number[]>

export interface Site {
  readonly random: Random
  /** From 0 to 2. */
  readonly site: number
  readonly rows: number
  /** Only test data has anomalies, and the column `anomaly` that marks them. */
  readonly isTest: boolean
}

const START_MS = Date.UTC(2026, 0, 1)
const range = (length: number): number[] => Array.from({ length }, (_, index) => index)
const uniform = (random: Random): number => (random.below(2 ** 24) + 0.5) / 2 ** 24
const toTime = (seconds: number): string => new Date(START_MS + 1000 * seconds).toISOString()
const sigmoid = (value: number): number => 1 / (1 + Math.exp(-value))

function normal(random: Random): number {
  return Math.sqrt(-2 * Math.log(uniform(random))) * Math.cos(2 * Math.PI * uniform(random))
}

export function generateLoad({ random, site, rows }: Site): Row[] {
  return range(rows).map((hour) => {
    const angle = (2 * Math.PI * (hour + site)) / 24
    const load = 5000 + 200 * site + 900 * Math.sin(angle) + 300 * Math.sin(2 * angle) + 30 * normal(random)
    return { time: toTime(3600 * hour), load }
  })
}

/** Two hidden causes explain all four signals. An anomaly breaks that relation. */
export function generatePumps({ random, site, rows, isTest }: Site): Row[] {
  return range(rows).map((row) => {
    const demand = normal(random) + 0.5 * site
    const heat = normal(random)
    const anomaly = Number(isTest && row % 10 === 0)
    return {
      flow: 120 + 15 * demand + normal(random),
      pressure: 6 - 0.5 * demand + 0.04 * normal(random) - 0.3 * anomaly,
      current: 30 + 4 * demand + heat + 0.3 * normal(random),
      temperature: 55 + 2 * demand + 5 * heat + 0.4 * normal(random),
      ...(isTest && { anomaly }),
    }
  })
}

/** In an anomaly, the oscillation gets a ripple. The label marks rows whose whole window is affected. */
export function generateOscillation({ random, site, rows, isTest }: Site): Row[] {
  return range(rows).map((row) => {
    const ripple = isTest && row % 200 >= 150 ? 4 * Math.sin(2.1 * row) : 0
    const position = 100 + (20 + 3 * site) * Math.sin(0.4 * row) + ripple + normal(random)
    return { time: toTime(row), position, ...(isTest && { anomaly: Number(row % 200 >= 150) }) }
  })
}

export function generateActivities({ random, site, rows }: Site): Row[] {
  return range(rows).map((row) => {
    const pace = (Math.floor(row / 60) + site) % 3
    const wave = (0.5 + 0.1 * site) * pace * Math.sin(0.7 * pace * row)
    return {
      time: toTime(row % 300),
      person: `person-${site}-${Math.floor(row / 300)}`,
      ax: wave + 0.3 * normal(random),
      az: 1 + 0.5 * wave + 0.3 * normal(random),
      activity: ['sit', 'walk', 'run'][pace] ?? '',
    }
  })
}

const SIDE = 12

/** A bright disk and a dark disk on a noisy background. The top row of pixels is unlabeled. */
export function generateMasks({ random, site, rows }: Site): Row[] {
  return range(rows).map(() => {
    const disks = [1, 2].map((label) => ({ label, x: random.below(SIDE), y: random.below(SIDE) }))
    const labels = range(SIDE * SIDE).map((pixel) => {
      const column = pixel % SIDE
      const row = Math.floor(pixel / SIDE)
      return disks.find(({ x, y }) => Math.hypot(column - x, row - y) < 2.5 + 0.5 * site)?.label ?? 0
    })
    return {
      image: labels.map((label) => ([0, 1, -1][label] ?? 0) + 0.4 * normal(random)),
      mask: labels.map((label, pixel) => (pixel < SIDE ? 255 : label)),
    }
  })
}

/** Tokens from 50 are names, and tokens after one of 1 to 5 are places. Token 0 is padding. */
export function generateSentences({ random, site, rows }: Site): Row[] {
  return range(rows).map(() => {
    const length = 4 + site + random.below(7)
    const tokens = range(12).map((place) => (place < length ? 1 + random.below(59) : 0))
    const tags = tokens.map((token, place) => {
      if (token === 0) return -100
      if (uniform(random) < 0.02) return random.below(3)
      return token >= 50 ? 1 : 2 * Number((tokens[place - 1] ?? 6) <= 5)
    })
    return { tokens, tags }
  })
}

export function generateBiopsies({ random, site, rows }: Site): Row[] {
  const all = range(rows).map(() => {
    const size = normal(random) + 0.4 * (site - 1)
    const roughness = normal(random)
    return {
      radius: 14 + 3 * size,
      texture: 19 + 4 * roughness,
      area: 650 + 250 * size + 100 * normal(random),
      diagnosis: uniform(random) < sigmoid(3 * size + 1.5 * roughness - 1) ? 'malignant' : 'benign',
    }
  })
  return all.toSorted((a, b) => a.diagnosis.localeCompare(b.diagnosis))
}

export function generateHouses({ random, site, rows }: Site): Row[] {
  return range(rows).map(() => {
    const area = 120 + 15 * site + 30 * normal(random)
    const age = random.below(60)
    return { area, age, price: Math.round(1e6 + 25_000 * area - 12_000 * age + 150_000 * normal(random)) }
  })
}

export function generatePayments({ random, site, rows }: Site): Row[] {
  return range(rows).map(() => {
    const size = normal(random) + 0.2 * site
    const distance = normal(random)
    const channel = random.below(3)
    const risk = sigmoid(1.5 * size + 1.5 * distance + 1.5 * Number(channel === 1) - 6.5)
    return {
      amount: 45 * Math.exp(0.6 * size),
      distance: uniform(random) < 0.1 ? '' : 40 + 10 * distance,
      channel: ['shop', 'web', 'atm'][channel] ?? '',
      fraud: uniform(random) < risk ? 'yes' : 'no',
    }
  })
}

/** Each site has ten of the users. */
export function generateRatings({ random, site, rows }: Site): Row[] {
  return range(rows).map(() => {
    const user = 10 * site + random.below(10)
    const item = random.below(40)
    return { user, item, rating: 3 + 1.5 * Math.cos(2.4 * user - 1.3 * item) + 0.3 * normal(random) }
  })
}

/** Half of a site's points are in its own cluster. */
export function generatePoints({ random, site, rows }: Site): Row[] {
  return range(rows).map(() => {
    const cluster = random.below(4) === 0 ? site : random.below(3)
    const coordinates = ['a', 'b', 'c', 'd'].map((name, axis): [string, number] => [
      name,
      3 * Number(axis === cluster) - 1 + 0.6 * normal(random),
    ])
    return Object.fromEntries(coordinates)
  })
}

export function generateSpectra({ random, site, rows }: Site): Row[] {
  return range(rows).map(() => {
    const first = normal(random) + 0.3 * (site - 1)
    const second = normal(random)
    return {
      spectrum: range(8).map((bin) => first * Math.cos(bin) + second * Math.sin(bin) + 0.3 * normal(random)),
    }
  })
}

export function generatePatients({ random, site, rows }: Site): Row[] {
  return range(rows).map(() => {
    const death = -(25 + 5 * site) * Math.log(uniform(random))
    const exit = Math.min(72, -70 * Math.log(uniform(random)))
    return { months: Math.min(death, exit), outcome: death < exit ? 'died' : 'censored' }
  })
}
