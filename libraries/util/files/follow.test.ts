import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { followFiles } from './follow.ts'

let dir: string
beforeEach(async () => {
  dir = await mkdtemp(join(tmpdir(), 'follow-'))
})
afterEach(() => rm(dir, { recursive: true }))

function parse(text: string): number {
  if (!/^\d+$/.test(text)) throw new Error('not a number')
  return Number(text)
}

/** Each step is the file's text, or null if the file is missing. The first step precedes the start. */
it.each<[string, number | undefined, (string | null)[], [number[], number]]>([
  ['follows changes', undefined, ['1', '2', '2', '3'], [[1, 2, 2, 3], 0]],
  ['keeps the last good value and logs a problem once', undefined, ['1', 'x', 'x', '2'], [[1, 1, 1, 2], 1]],
  ['logs a problem again if it returns', undefined, ['1', 'x', '1', 'x'], [[1, 1, 1, 1], 2]],
  ['keeps the value if the file is emptied or removed', 9, ['1', '', null], [[1, 1, 1], 2]],
  ['uses the fallback silently until there is a file', 9, [null, '', '1'], [[9, 9, 1], 0]],
  ['reports an invalid file that it has a fallback for', 9, ['x'], [[9], 1]],
])('%s', async (_, fallback, steps, expected) => {
  const path = join(dir, 'value')
  const write = (text: string | null = null) =>
    text === null ? rm(path, { force: true }) : writeFile(path, text)
  const errors: string[] = []
  const log = { info: () => {}, error: (_fields: object, message: string) => errors.push(message) }
  await write(steps[0])
  const followed = await followFiles({ what: 'it', paths: [path], parse, log, ...(fallback && { fallback }) })
  const values = [followed.get()]
  for (const step of steps.slice(1)) {
    await write(step)
    await followed.reload()
    values.push(followed.get())
  }
  expect([values, errors.length]).toEqual(expected)
})

it('does not start without valid files or a fallback', async () => {
  const options = { what: 'it', paths: [join(dir, 'value')], parse, log: console }
  await expect(followFiles(options)).rejects.toThrow('ENOENT')
})
