// Manifests, chart values and names that worked with a release must still work.
// Record a release with `node e2e/compatibility/surface/main.ts <commit>`.
import { readFile } from 'node:fs/promises'

import { beforeAll, describe, expect, it } from 'vitest'

import { PRESENT, RECORDED, RELEASES } from '../release.ts'
import { findBreakingChanges } from './schemas.ts'
import { type Surface, readSurface } from './surface.ts'

const BELOW = 'edgemodels/v1alpha1 .spec.outputs[].below'

/** Schema changes that fix a defect of a release. Each needs its changelog entry. */
const CORRECTIONS = [
  {
    release: '4c8f96b',
    changelog: 'Fixed: an EdgeModel with a whole number in `below` could not be updated or admitted',
    changes: [
      `${BELOW}: x-kubernetes-list-type was "set" and is "atomic"`,
      // The samples ignore the list type, which rejected duplicates before.
      `${BELOW}: the rule self.all(x, self.indexOf(x) == self.lastIndexOf(x)) rejects [1,1], which was accepted`,
    ],
  },
]

let present: Surface
beforeAll(async () => {
  present = await readSurface(PRESENT)
}, 60_000)

/** Returns the removed names, so that a failure lists only those. */
const missing = (before: readonly string[], now: readonly string[]): string[] =>
  before.filter((name) => !now.includes(name))

describe.each(RELEASES)('the public API of release %s', (release) => {
  let released: Surface
  beforeAll(async () => {
    released = JSON.parse(await readFile(`${RECORDED}/${release}/surface.json`, 'utf8')) as Surface
  })

  it('still accepts every manifest that the release accepted', () => {
    const lost = Object.entries(released.kinds).flatMap(([plural, { versions }]) =>
      Object.entries(versions).flatMap(([version, schema]) => {
        const now = present.kinds[plural]?.versions[version]
        if (!now) return [`${plural}: version ${version} is not served any more`]
        return findBreakingChanges(schema, now).map((loss) => `${plural}/${version} ${loss}`)
      }),
    )
    expect(lost).toEqual(
      CORRECTIONS.filter((each) => each.release === release).flatMap(({ changes }) => changes),
    )
  })

  it('keeps the resource names and scopes that kubectl and RBAC use', () => {
    for (const [plural, { names, scope }] of Object.entries(released.kinds)) {
      expect(present.kinds[plural]).toMatchObject({ names, scope })
    }
  })

  it('still accepts all released chart values, with the same defaults', () => {
    expect(findBreakingChanges(released.values, present.values)).toEqual([])
  })

  it('keeps every documented condition, reason and phase', () => {
    expect(missing(released.names.reasons, present.names.reasons)).toEqual([])
  })

  it('keeps every metric name', () => {
    expect(missing(released.names.metrics, present.names.metrics)).toEqual([])
  })

  it('keeps every command-line flag', () => {
    expect(missing(released.names.flags, present.names.flags)).toEqual([])
  })
})

it.each(CORRECTIONS)('the changelog says $changelog', async ({ changelog }) => {
  expect(await readFile(`${PRESENT}/CHANGELOG.md`, 'utf8')).toContain(changelog)
})
