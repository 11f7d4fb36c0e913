import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { pino } from 'pino'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import { JsonFile } from '#util/json-file.ts'
import { AcceptancesRecord, ParentRecord } from './state-files.ts'

const log = pino({ level: 'silent' })
const parent = { tier: 'north', epoch: 2, address: '192.0.2.1:7443', certificate: 'PEM' }

let folder: string
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'parent-'))
})
afterEach(async () => {
  await rm(folder, { recursive: true, force: true })
})

const openParentFile = (dir = folder) => new JsonFile(dir, 'parent.json', ParentRecord, log)

describe('the persisted parent record', () => {
  it('reads as undefined before the first save', async () => {
    expect(await openParentFile().read()).toBeUndefined()
  })

  it('reads back the last saved value', async () => {
    const file = openParentFile()
    file.save({ parent, epochs: { north: 2 } })
    file.save({ epochs: { north: 3 } })
    file.save({ parent, epochs: { north: 3, south: 1 } })
    await file.flush()
    expect(await openParentFile().read()).toEqual({ parent, epochs: { north: 3, south: 1 } })
  })

  it.each([
    '{"epochs"',
    '{}',
    JSON.stringify({ epochs: {}, parent: { tier: 'north' } }),
    ' '.repeat(300 * 1024),
  ])('reads as undefined if the file is corrupt (%#)', async (text) => {
    await writeFile(join(folder, 'parent.json'), text)
    expect(await openParentFile().read()).toBeUndefined()
  })

  it('does not throw if the file cannot be written', async () => {
    const file = openParentFile(join(folder, 'missing'))
    file.save({ epochs: { north: 1 } })
    await expect(file.flush()).resolves.toBeUndefined()
  })
})

describe('the persisted acceptances record', () => {
  it('restores the accepting controller of each round after a restart', async () => {
    const file = () => new JsonFile(folder, 'acceptances.json', AcceptancesRecord, log)
    const acceptances: AcceptancesRecord = [
      [3, { tier: 'north', epoch: 2 }],
      [5, { tier: 'south', epoch: 1 }],
    ]
    const before = file()
    before.save(acceptances)
    await before.flush()
    expect(await file().read()).toEqual(acceptances)
  })
})
