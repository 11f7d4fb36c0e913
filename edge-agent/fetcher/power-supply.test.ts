// The directories imitate /sys/class/power_supply, because a test machine has no battery.
import { mkdir, mkdtempDisposable, truncate, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { pino } from 'pino'
import { expect, it } from 'vitest'

import { PowerMonitor } from './power-monitor.ts'
import { readPower } from './power-supply.ts'

/** Each supply is a list of attribute=value. */
async function writeSupplies(dir: string, supplies: readonly string[]): Promise<void> {
  for (const [index, supply] of supplies.entries()) {
    await mkdir(join(dir, String(index)), { recursive: true })
    for (const [name = '', value] of supply.split(',').map((attribute) => attribute.split('=')))
      await writeFile(join(dir, String(index), name), `${value}\n`)
  }
}

const createDir = async () => await mkdtempDisposable(join(tmpdir(), 'tributary-power-'))
const PLUGGED = 'type=Mains,online=1'
const UNPLUGGED = 'type=Mains,online=0'
const mains = (chargePercent: number) => ({ onMains: true, chargePercent })
const battery = (chargePercent: number) => ({ onMains: false, chargePercent })

it.each([
  ['no supplies', [], undefined],
  ['only an adapter', [PLUGGED], undefined],
  ['a wireless mouse', ['type=Battery,scope=Device,status=Discharging,capacity=5'], undefined],
  ['an empty battery bay', [PLUGGED, 'type=Battery,present=0,capacity=0'], undefined],
  ['an unplugged laptop', [UNPLUGGED, 'type=Battery,status=Discharging,capacity=37'], battery(37)],
  [
    'a full battery that was just unplugged',
    [UNPLUGGED, 'type=Battery,status=Full,capacity=100'],
    battery(100),
  ],
  ['a charge limit', [PLUGGED, 'type=Battery,status=Not charging,capacity=60'], mains(60)],
  ['a programmable USB charger', [UNPLUGGED, 'type=USB,online=2', 'type=Battery,capacity=9'], mains(9)],
  ['a charger without a driver', ['type=Battery,status=Charging,capacity=9'], mains(9)],
  ['a fuel gauge without status', ['type=Battery,status=Unknown,capacity=9'], battery(9)],
  ['energy instead of capacity', ['type=Battery,energy_now=10000000,energy_full=40000000'], battery(25)],
  [
    'charge above the last full charge',
    ['type=Battery,capacity=-1,charge_now=52,charge_full=50'],
    battery(100),
  ],
  ['only a level', ['type=Battery,capacity_level=Low'], battery(15)],
  ['no charge at all', ['type=Battery,status=Discharging,energy_now=1,energy_full=0'], { onMains: false }],
  [
    'batteries of different sizes',
    ['type=Battery,capacity=100,energy_full=20', 'type=Battery,capacity=20,energy_full=60'],
    battery(40),
  ],
  [
    'sizes in different units',
    ['type=Battery,capacity=100,energy_full=20', 'type=Battery,capacity=20,charge_full=60'],
    battery(60),
  ],
  [
    'a charger that is too weak',
    ['type=USB,online=1', 'type=Battery,status=Discharging,capacity=3'],
    battery(3),
  ],
  [
    'two batteries of which one charges',
    [PLUGGED, 'type=Battery,status=Charging,capacity=30', 'type=Battery,status=Discharging,capacity=50'],
    mains(40),
  ],
  ['a UPS on mains', ['type=UPS,online=1,capacity=90'], mains(90)],
  ['a UPS in a power cut', [PLUGGED, 'type=UPS,status=Discharging,capacity=70'], battery(70)],
])('reads %s', async (_, supplies, expected) => {
  await using dir = await createDir()
  await writeSupplies(dir.path, supplies)
  expect(await readPower(dir.path)).toEqual(expected)
})

it('reads attributes whose file size is a page of 64 KiB, as sysfs reports it', async () => {
  await using dir = await createDir()
  await writeSupplies(dir.path, ['type=Battery,capacity=3'])
  for (const name of ['type', 'capacity']) await truncate(join(dir.path, '0', name), 65_536)
  expect(await readPower(dir.path)).toEqual(battery(3))
})

it('takes a missing directory for a node without a battery', async () => {
  await using dir = await createDir()
  expect(await readPower(join(dir.path, 'missing'))).toBeUndefined()
})

it('reads at most every 30 s', async () => {
  await using dir = await createDir()
  let nowMs = 0
  const monitor = new PowerMonitor({ powerSupplyDir: dir.path, log: pino({ level: 'silent' }) }, () => nowMs)
  await writeSupplies(dir.path, ['type=Battery,capacity=50'])
  await expect.poll(async () => monitor.get()).toEqual(battery(50))
  await writeSupplies(dir.path, ['capacity=49'])
  nowMs = 29_000
  expect(await monitor.get()).toEqual(battery(50))
  nowMs = 30_000
  await expect.poll(async () => monitor.get()).toEqual(battery(49))
})
