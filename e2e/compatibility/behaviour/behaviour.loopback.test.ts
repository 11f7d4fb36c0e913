// Any input that the previous release accepted must give the same result, unless exceptions.ts lists it.
// To add a case, see ../README.md.
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'

import { afterAll, beforeAll, describe, expect, it } from 'vitest'

import { PRESENT } from '../release.ts'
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
    const released = (await readOutcomes(kind))[name]
    if (!released) expect.fail(`not recorded: run node e2e/compatibility/behaviour/main.ts --new ${kind}`)
    const regressions = findRegressions(kind, released, now)
    const exception = EXCEPTIONS.find((each) => each.kind === kind && each.name === name)
    if (exception) {
      expect(now).toMatchObject({ accepted: exception.isRejected !== true })
      expect(regressions, 'the exception is not needed').not.toEqual([])
    } else expect(regressions).toEqual([])
  })
})

it('has a corpus case and a changelog entry for every exception', async () => {
  const changelog = await readFile(join(PRESENT, 'CHANGELOG.md'), 'utf8')
  const [, unreleased = ''] = changelog.split(/^## /m)
  for (const exception of EXCEPTIONS) {
    expect(Object.keys(CORPUS[exception.kind])).toContain(exception.name)
    expect(unreleased).toContain(exception.changelog)
  }
})
