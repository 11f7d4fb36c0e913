// Checks that 0.5.0, whose sites had no collector, can read what today's operator and a site with a collector write.
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { expect, it } from 'vitest'

import { compare } from '../behaviour/outcome.ts'
import { PRESENT, WITH_TREES } from '../release.ts'
import { createLoad } from '../stored/format.ts'
import { SITE_COLLECTION_FORMATS } from '../stored/formats/site-collection.ts'
import { describeRelease } from '../testing/describe-release.ts'

type FormatName = keyof typeof SITE_COLLECTION_FORMATS

/** Writes a sample of the format with the current code, and reads it with the code in the directory `sources`. */
async function readSample(name: FormatName, sources: string): Promise<unknown> {
  const { write, read } = SITE_COLLECTION_FORMATS[name]
  await using folder = await mkdtempDisposable(join(tmpdir(), 'tributary-plants-'))
  await write(createLoad(PRESENT), folder.path)
  return await read(createLoad(sources), folder.path)
}

describeRelease('a site that collects with readers of release', WITH_TREES, (released) => {
  // 0.5.0 may miss only the listed fields. It must compute the same campaign digests, and read the new problem reasons.
  it.each<[FormatName, string[]]>([
    ["the operator's orders with models", ['orders.models']],
    ["a site's report with a collector", ['report.collects']],
    ["a site's status.json with a collector", ['collection', 'questions']],
    ['sources.json with a profile', ['profile']],
  ])('finds all values in %s, except for %j', async (name, added) => {
    const lost = compare(await readSample(name, PRESENT), await readSample(name, released()), '', 0)
    expect(lost.map((line) => line.slice(1, line.indexOf(' ')))).toEqual(added)
  })

  it('rejects a policy with acceptance, and so cannot ignore it', async () => {
    const name = "a site's policy with acceptance"
    expect(await readSample(name, PRESENT)).toMatchObject([{ acceptance: 'EachVersion' }])
    await expect(readSample(name, released())).rejects.toThrow(/acceptance/)
  })
})
