import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { pino } from 'pino'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import { Memory, RememberedAcceptances, RememberedParent } from './memory.ts'

const log = pino({ level: 'silent' })
const parent = { tier: 'north', epoch: 2, address: '192.0.2.1:7443', certificate: 'PEM' }

let folder: string
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'parent-'))
})
afterEach(async () => {
  await rm(folder, { recursive: true, force: true })
})

const memoryOf = (place = folder) => new Memory(place, 'parent.json', RememberedParent, log)

describe('the persisted parent record', () => {
  it('reads as undefined before the first save', async () => {
    expect(await memoryOf().read()).toBeUndefined()
  })

  it('reads back the last saved value', async () => {
    const memory = memoryOf()
    memory.keep({ parent, epochs: { north: 2 } })
    memory.keep({ epochs: { north: 3 } })
    memory.keep({ parent, epochs: { north: 3, south: 1 } })
    await memory.written()
    expect(await memoryOf().read()).toEqual({ parent, epochs: { north: 3, south: 1 } })
  })

  it.each([
    '{"epochs"',
    '{}',
    JSON.stringify({ epochs: {}, parent: { tier: 'north' } }),
    ' '.repeat(300 * 1024),
  ])('reads as undefined if the file is corrupt (%#)', async (text) => {
    await writeFile(join(folder, 'parent.json'), text)
    expect(await memoryOf().read()).toBeUndefined()
  })

  it('does not throw if the file cannot be written', async () => {
    const memory = memoryOf(join(folder, 'missing'))
    memory.keep({ epochs: { north: 1 } })
    await expect(memory.written()).resolves.toBeUndefined()
  })
})

describe('the persisted acceptances record', () => {
  it('restores the accepting controller of each round after a restart', async () => {
    const memory = () => new Memory(folder, 'acceptances.json', RememberedAcceptances, log)
    const acceptances: RememberedAcceptances = [
      [3, { tier: 'north', epoch: 2 }],
      [5, { tier: 'south', epoch: 1 }],
    ]
    const before = memory()
    before.keep(acceptances)
    await before.written()
    expect(await memory().read()).toEqual(acceptances)
  })
})
