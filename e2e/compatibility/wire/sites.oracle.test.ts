// Gives today's signed documents to the readers of 0.4.0, the first release with sites. sites.test.ts has the last release.
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { expect, it } from 'vitest'

import { compare } from '../behaviour/outcome.ts'
import { PRESENT, WITH_SITES } from '../release.ts'
import { createLoad } from '../stored/format.ts'
import { SITE_DOCUMENT_FORMATS } from '../stored/formats/site-documents.ts'
import { readRecording } from '../stored/recording.ts'
import { describeRelease } from '../testing/describe-release.ts'

describeRelease('signed documents with readers of release', WITH_SITES, (released) => {
  it.each(Object.entries(SITE_DOCUMENT_FORMATS))(
    'finds the same values in %s',
    async (name, { write, read }) => {
      await using folder = await mkdtempDisposable(join(tmpdir(), 'tributary-documents-'))
      await write(createLoad(PRESENT), folder.path)
      const { found } = (await readRecording(WITH_SITES))[name] ?? expect.fail(`${name} is not recorded`)
      expect(compare(found, await read(createLoad(released()), folder.path), 'found', 0)).toEqual([])
    },
  )
})
