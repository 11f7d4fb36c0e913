// Reads the node's charge and mains power from Linux's power_supply class (Documentation/ABI/testing/sysfs-class-power).
// Drivers expose only some attributes, and reading one may fail, so every attribute is optional.
import { createReadStream } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'

import type { Power } from '#federation/wire/generated/tributary.ts'
import { ignoreMissing } from '#util/files/disk-errors.ts'
import { sumBy } from '#util/sum.ts'

const ATTRIBUTES = [
  'type',
  'scope',
  'present',
  'online',
  'status',
  'capacity',
  'capacity_level',
  'energy_now',
  'energy_full',
  'charge_now',
  'charge_full',
] as const
type Supply = Partial<Record<(typeof ATTRIBUTES)[number], string>>

const MAX_SUPPLIES = 64
/** Only the beginning is read, because sysfs gives every attribute the size of a memory page. */
const ATTRIBUTE_BYTES = 256
/** For a battery that reports only a level. */
const PERCENT_BY_LEVEL = new Map(Object.entries({ Critical: 5, Low: 15, Normal: 50, High: 80, Full: 100 }))

/** Returns undefined if no battery or UPS powers the node. */
export async function readPower(dir: string): Promise<Power | undefined> {
  const names = (await readdir(dir).catch(ignoreMissing)) ?? []
  const supplies: Supply[] = []
  for (const name of names.sort().slice(0, MAX_SUPPLIES)) supplies.push(await readSupply(join(dir, name)))
  // The scope Device marks a peripheral, such as a wireless mouse.
  const own = supplies.filter(({ type, scope }) => type !== undefined && scope !== 'Device')
  const stores = own.filter((supply) => isStore(supply) && supply.present !== '0')
  if (stores.length === 0) return undefined
  const inputs = own.filter((supply) => supply.type !== 'Battery' && supply.present !== '0')
  const chargePercent = combineCharge(stores)
  return { onMains: isOnMains(stores, inputs), ...(chargePercent !== undefined && { chargePercent }) }
}

/** Reads one attribute at a time, because a stuck driver would otherwise occupy all of Node's I/O threads. */
async function readSupply(dir: string): Promise<Supply> {
  const supply: Supply = {}
  for (const name of ATTRIBUTES) {
    const file = createReadStream(join(dir, name), { end: ATTRIBUTE_BYTES })
    const [line] = (await text(file).catch(() => '')).split('\n', 1)
    if (line) supply[name] = line.trim()
  }
  return supply
}

const isStore = ({ type }: Supply): boolean => type === 'Battery' || type === 'UPS'

function isOnMains(stores: readonly Supply[], inputs: readonly Supply[]): boolean {
  // An adapter that a UPS feeds stays online during a power cut.
  if (
    stores.some(({ type, status, online }) => type === 'UPS' && (status === 'Discharging' || online === '0'))
  )
    return false
  // A programmable USB supply is online with the value 2.
  const online = inputs.flatMap((supply) => toNumber(supply.online) ?? [])
  const statuses = new Set(stores.map(({ status }) => status))
  if (statuses.has('Charging')) return true
  // An input is online as soon as it has voltage, even a weak charger or a solar panel that cannot carry the node.
  if (statuses.has('Discharging')) return false
  if (online.length > 0) return online.some((value) => value > 0)
  return statuses.has('Full') || statuses.has('Not charging')
}

/** Weights the batteries by size if they all give it in the same unit. */
function combineCharge(stores: readonly Supply[]): number | undefined {
  const known = stores.flatMap((supply) => {
    const percent = getPercent(supply)
    return percent === undefined ? [] : [{ supply, percent: Math.min(100, percent) }]
  })
  if (known.length === 0) return undefined
  const size = (['energy_full', 'charge_full'] as const).find((name) =>
    known.every(({ supply }) => toNumber(supply[name])),
  )
  const weigh = (supply: Supply): number => (size ? Number(supply[size]) : 1)
  const total = sumBy(known, ({ supply }) => weigh(supply))
  return Math.round(sumBy(known, ({ supply, percent }) => percent * weigh(supply)) / total)
}

function getPercent(supply: Supply): number | undefined {
  return (
    toNumber(supply.capacity) ??
    toPercent(supply.energy_now, supply.energy_full) ??
    toPercent(supply.charge_now, supply.charge_full) ??
    PERCENT_BY_LEVEL.get(supply.capacity_level ?? '')
  )
}

function toPercent(now: string | undefined, full: string | undefined): number | undefined {
  const part = toNumber(now)
  const whole = toNumber(full)
  return part === undefined || !whole ? undefined : (100 * part) / whole
}

/** Some drivers report an unknown value as -1. */
function toNumber(text = ''): number | undefined {
  return /^\d{1,15}$/.test(text) ? Number(text) : undefined
}
