import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pino } from 'pino'
import { expect, it } from 'vitest'
import { NodeLedger } from './node-ledger.ts'

const MINUTE_MS = 60_000
const LOW = { onMains: false, chargePercent: 10 }
let nowMs = Date.parse('2026-01-01T00:00:00Z')

async function open(directory: string): Promise<NodeLedger> {
  const ledger = new NodeLedger({ directory, clock: { now: () => nowMs }, logger: pino({ enabled: false }) })
  await ledger.load()
  return ledger
}

it('forgets the power of a node that has stopped reporting, but not its bytes', async () => {
  await using dir = await mkdtempDisposable(join(tmpdir(), 'tributary-ledger-'))
  const ledger = await open(dir.path)
  ledger.setPower('silent', LOW)
  ledger.addBytes('silent', 5)
  for (let minute = 0; minute <= 120; minute += 2) {
    ledger.setPower('alive', LOW)
    nowMs += 2 * MINUTE_MS
    expect(ledger.nodes.get('alive')?.power).toEqual(LOW)
  }
  expect(ledger.nodes.get('silent')).toMatchObject({ power: undefined, usage: [{ bytes: 5 }] })
  await ledger.stop()
})

it('gives nodes time to report again after a long outage of the hub', async () => {
  await using dir = await mkdtempDisposable(join(tmpdir(), 'tributary-ledger-'))
  const before = await open(dir.path)
  before.setPower('a', LOW)
  await before.stop()
  nowMs += 30 * 24 * 60 * MINUTE_MS
  const ledger = await open(dir.path)
  expect(ledger.nodes.get('a')?.power).toEqual(LOW)
  nowMs += 10 * MINUTE_MS
  expect(ledger.nodes.has('a')).toBe(false)
  await ledger.stop()
})
