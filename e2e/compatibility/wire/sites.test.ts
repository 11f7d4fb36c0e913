// Gives today's signed documents to the readers of the last release, because a center and its sites upgrade separately.
// ../stored has the other direction.
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { expect, it } from 'vitest'

import { compare } from '../behaviour/outcome.ts'
import { LAST_RELEASE, PRESENT } from '../release.ts'
import { createLoad } from '../stored/format.ts'
import { ADDED_DOCUMENT_FORMATS } from '../stored/formats/site-additions.ts'
import { SITE_DOCUMENT_FORMATS } from '../stored/formats/site-documents.ts'
import { readRecording } from '../stored/recording.ts'
import { describeRelease } from '../testing/describe-release.ts'

describeRelease('signed documents with readers of release', LAST_RELEASE, (released) => {
  // The values include the digest of each campaign's terms. If that changes, the owners' approvals no longer apply.
  it.each(Object.entries({ ...SITE_DOCUMENT_FORMATS, ...ADDED_DOCUMENT_FORMATS }))(
    'finds the same values in %s',
    async (name, { write, read }) => {
      await using folder = await mkdtempDisposable(join(tmpdir(), 'tributary-documents-'))
      await write(createLoad(PRESENT), folder.path)
      const { found } = (await readRecording(LAST_RELEASE))[name] ?? expect.fail(`${name} is not recorded`)
      expect(compare(found, await read(createLoad(released()), folder.path), 'found', 0)).toEqual([])
    },
  )
})
