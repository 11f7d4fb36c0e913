// Any input that a release accepted must still give the same result. To add a case, see ../README.md.
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'

import { afterAll, beforeAll, describe, expect, it } from 'vitest'

import { PRESENT, RELEASES } from '../release.ts'
import { EXCEPTIONS } from './exceptions.ts'
import { CORPUS, Observer } from './observe/corpus.ts'
import { KINDS, type Outcomes, findRegressions, readOutcomes, rejected } from './outcome.ts'

/** The tests start dozens of processes, possibly on a busy machine. */
const TIMEOUT_MS = 15 * 60_000

const observer = new Observer(PRESENT)
afterAll(async () => {
  await observer[Symbol.asyncDispose]()
})

describe.each(KINDS)('%s', (kind) => {
  let present: Outcomes
  beforeAll(async () => {
    present = await observer.observe(kind)
  }, TIMEOUT_MS)

  it.each(Object.keys(CORPUS[kind]))('%s', async (name) => {
    const now = present[name] ?? rejected('not run')
    for (const release of RELEASES) {
      const released = (await readOutcomes(release, kind))[name]
      if (!released) expect.fail(`not recorded: run node e2e/compatibility/behaviour/main.ts ${kind}`)
      const regressions = findRegressions(kind, released, now)
      const exception = EXCEPTIONS.find(
        (each) => each.kind === kind && each.name === name && each.release === release,
      )
      if (exception) {
        expect(now).toMatchObject({ accepted: exception.isWrongVerdict !== true })
        expect(regressions, `the exception for ${release} is not needed`).not.toEqual([])
      } else expect(regressions, `release ${release}`).toEqual([])
    }
  })
})

it.each(EXCEPTIONS)('the exception for $name has a corpus case and a changelog entry', async (exception) => {
  expect(Object.keys(CORPUS[exception.kind])).toContain(exception.name)
  expect(await readFile(join(PRESENT, 'CHANGELOG.md'), 'utf8')).toContain(exception.changelog)
})
