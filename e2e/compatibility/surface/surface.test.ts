// Whatever people wrote for a release, and whatever they look for in what it says, is there today. `node
// e2e/compatibility/surface/main.ts <commit>` records a release.
import { readFile } from 'node:fs/promises'

import { beforeAll, describe, expect, it } from 'vitest'

import { PRESENT, RECORDED, RELEASES } from '../release.ts'
import { lostBetween } from './schemas.ts'
import { type Surface, surfaceOf } from './surface.ts'

let present: Surface
beforeAll(async () => {
  present = await surfaceOf(PRESENT)
}, 60_000)

/** The names that are missing today, so that a failure lists them and nothing else. */
const missing = (before: readonly string[], now: readonly string[]): string[] =>
  before.filter((name) => !now.includes(name))

describe.each(RELEASES)('what release %s promised', (release) => {
  let released: Surface
  beforeAll(async () => {
    released = JSON.parse(await readFile(`${RECORDED}/${release}/surface.json`, 'utf8')) as Surface
  })

  it('manifests: every one that its kinds accept is accepted today', () => {
    const lost = Object.entries(released.kinds).flatMap(([plural, { versions }]) =>
      Object.entries(versions).flatMap(([version, schema]) => {
        const now = present.kinds[plural]?.versions[version]
        if (!now) return [`${plural}: version ${version} is not served any more`]
        return lostBetween(schema, now).map((loss) => `${plural}/${version} ${loss}`)
      }),
    )
    expect(lost).toEqual([])
  })

  it('kinds: they have the names by which kubectl and rights know them', () => {
    for (const [plural, { names, scope }] of Object.entries(released.kinds)) {
      expect(present.kinds[plural]).toMatchObject({ names, scope })
    }
  })

  it('chart values: every values file that it accepts is accepted today, and what is left out means the same', () => {
    expect(lostBetween(released.values, present.values)).toEqual([])
  })

  it('conditions, reasons and phases: each that it documents exists today', () => {
    expect(missing(released.names.reasons, present.names.reasons)).toEqual([])
  })

  it('metrics: each exists today under its name', () => {
    expect(missing(released.names.metrics, present.names.metrics)).toEqual([])
  })

  it('flags: each exists today', () => {
    expect(missing(released.names.flags, present.names.flags)).toEqual([])
  })
})
