import { expect, it } from 'vitest'
import { readCommands, SECTIONS } from './backup-page.ts'

it('docs/backup.md has commands under exactly the headings that the tests on a cluster run', async () => {
  expect([...(await readCommands()).keys()]).toEqual(SECTIONS)
})
