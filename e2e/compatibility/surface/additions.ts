// Writes crds/generated/additions.json: what the working version adds to the schemas of the last release.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { VERSION } from '#crds/common/names.ts'
import { openApiSchema } from '#crds/definition.ts'
import { KINDS } from '#crds/kinds.ts'
import { LAST_RELEASE, PRESENT, RECORDED, VERSIONS } from '../release.ts'
import { findAdditions } from './find-additions.ts'
import type { Surface } from './surface.ts'

const released = JSON.parse(readFileSync(join(RECORDED, LAST_RELEASE, 'surface.json'), 'utf8')) as Surface

// One line for each addition keeps the file easy to review and to merge.
const kinds = KINDS.map(({ kind, plural, spec, account }) => {
  // The status is left out: the operator derives it again, so nothing is lost with it.
  const properties = { spec: openApiSchema(spec), ...(account && { account: openApiSchema(account) }) }
  const additions = findAdditions(released.kinds[plural]?.versions[VERSION], {
    properties,
    required: ['spec'],
  })
  return ` "${kind}": [${additions.map((addition) => `\n  ${JSON.stringify(addition)}`).join(',')}\n ]`
})
writeFileSync(
  join(PRESENT, 'crds/generated/additions.json'),
  `{"previousRelease": "${VERSIONS[LAST_RELEASE]}", "kinds": {\n${kinds.join(',\n')}\n}}\n`,
)
