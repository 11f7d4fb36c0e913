import { expect, it } from 'vitest'
import { readCommands, SECTIONS } from './backup-page.ts'

it('covers every section of docs/guides/backup.md that contains commands', async () => {
  expect([...(await readCommands()).keys()]).toEqual(SECTIONS)
})
