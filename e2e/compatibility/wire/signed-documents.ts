import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { expect, it } from 'vitest'

import { compare } from '../behaviour/outcome.ts'
import { PRESENT, type Release } from '../release.ts'
import { createLoad, type Formats } from '../stored/format.ts'
import { readRecording } from '../stored/recording.ts'
import { describeRelease } from '../testing/describe-release.ts'

/** Tests that the code of `release` can read the signed documents that the current code writes. */
export function describeSignedDocuments(release: Release, formats: Formats): void {
  describeRelease('signed documents with readers of release', release, (released) => {
    // The values include the digest of each campaign's terms. If that changes, the owners' approvals no longer apply.
    it.each(Object.entries(formats))('finds the same values in %s', async (name, { write, read }) => {
      await using folder = await mkdtempDisposable(join(tmpdir(), 'tributary-documents-'))
      await write(createLoad(PRESENT), folder.path)
      const { found } = (await readRecording(release))[name] ?? expect.fail(`${name} is not recorded`)
      expect(compare(found, await read(createLoad(released()), folder.path), 'found', 0)).toEqual([])
    })
  })
}
