// Every protobuf field, enum value and RPC of a release must keep its number, type and name.
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'

import { expect, it } from 'vitest'

import { PRESENT, LAST_RELEASE, RECORDED } from '../release.ts'

/** Rules for `buf breaking`. Deleting a field breaks older programs even if its number is reserved. */
const RULES = [
  'WIRE',
  'FIELD_NO_DELETE',
  'FIELD_SAME_TYPE',
  'FIELD_SAME_ONEOF',
  'ENUM_VALUE_NO_DELETE',
  'RPC_NO_DELETE',
  'PACKAGE_SERVICE_NO_DELETE',
]

it.each([LAST_RELEASE])('keeps the protobuf schema compatible with release %s', (release) => {
  const config = JSON.stringify({ version: 'v2', breaking: { use: RULES } })
  const against = join(RECORDED, release, 'wire')
  const { stdout, stderr, status } = spawnSync(
    'buf',
    ['breaking', '.', '--against', against, '--config', config],
    { cwd: join(PRESENT, 'libraries/federation/wire'), encoding: 'utf8' },
  )
  expect({ lost: stdout, problem: stderr, status }).toEqual({ lost: '', problem: '', status: 0 })
})
