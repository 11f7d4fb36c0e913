// Manifests, chart values and names that worked with the previous release must still work. A name may go
// only if the changelog announces that.
// Record that release with `node e2e/compatibility/surface/main.ts`.
import { readFile } from 'node:fs/promises'

import { beforeAll, describe, expect, it } from 'vitest'

import { LAST_RELEASE, PRESENT, RECORDED } from '../release.ts'
import { SCHEMA_EXCEPTIONS } from './exceptions.ts'
import { listPossibleReasons } from './names.ts'
import { findBreakingChanges } from './schemas.ts'
import { type Surface, readSurface } from './surface.ts'

let present: Surface
beforeAll(async () => {
  present = await readSurface(PRESENT)
})

const [, unreleased = ''] = (await readFile(`${PRESENT}/CHANGELOG.md`, 'utf8')).split(/^## /m)

/** Returns the names that were removed without a word in the changelog's unreleased section. */
const missing = (before: readonly string[], now: readonly string[]): string[] =>
  before.filter((name) => !now.includes(name) && !unreleased.includes(`\`${name}\``))

const isAnnounced = (loss: string): boolean =>
  SCHEMA_EXCEPTIONS.some(({ change, changelog }) => change.test(loss) && unreleased.includes(changelog))

describe('the public API of the previous release', () => {
  let released: Surface
  beforeAll(async () => {
    released = JSON.parse(await readFile(`${RECORDED}/${LAST_RELEASE}/surface.json`, 'utf8')) as Surface
  })

  // Evaluates every new CEL rule on 3,000 samples, which takes minutes on a busy machine.
  it('still accepts every manifest that the release accepted', { timeout: 10 * 60_000 }, () => {
    const lost = Object.entries(released.kinds).flatMap(([plural, { versions }]) =>
      Object.entries(versions).flatMap(([version, schema]) => {
        const now = present.kinds[plural]?.versions[version]
        if (!now) return [`${plural}: version ${version} is not served any more`]
        return findBreakingChanges(schema, now).map((loss) => `${plural}/${version} ${loss}`)
      }),
    )
    expect(lost.filter((loss) => !isAnnounced(loss))).toEqual([])
  })

  it('keeps the resource names and scopes that kubectl and RBAC use', () => {
    for (const [plural, { names, scope }] of Object.entries(released.kinds)) {
      expect(present.kinds[plural]).toMatchObject({ names, scope })
    }
  })

  it('still accepts all released chart values, with the same defaults', () => {
    expect(findBreakingChanges(released.values, present.values)).toEqual([])
    expect(findBreakingChanges(released.siteValues, present.siteValues)).toEqual([])
  })

  it('keeps every documented condition, reason and phase', () => {
    expect(missing(released.names.reasons, listPossibleReasons(PRESENT))).toEqual([])
  })

  it('keeps every metric name', () => {
    expect(missing(released.names.metrics, present.names.metrics)).toEqual([])
  })

  it('keeps every command-line flag', () => {
    expect(missing(released.names.flags, present.names.flags)).toEqual([])
  })
})
