// Every protobuf field, enum value and RPC of a release must keep its number, type and name.
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'

import { expect, it } from 'vitest'

import { LAST_RELEASE, PRESENT, RECORDED } from '../release.ts'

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
const FOUND_STATUS = 100

/** The previous release's operator makes these calls only if the hub lacks `ReadState` and `SendPlan`. */
const UNUSED = ['ApplyModel', 'GetModel', 'ApplyCampaign', 'GetCampaign']

it.each([LAST_RELEASE])('keeps the protobuf schema compatible with release %s', (release) => {
  const config = JSON.stringify({ version: 'v2', breaking: { use: RULES } })
  const against = join(RECORDED, release, 'wire')
  const { stdout, stderr, status } = spawnSync(
    'buf',
    ['breaking', '.', '--against', against, '--config', config],
    { cwd: join(PRESENT, 'libraries/federation/wire'), encoding: 'utf8' },
  )
  const lost = stdout
    .split('\n')
    .filter((line) => line !== '' && !UNUSED.some((name) => line.includes(`RPC "${name}"`)))
  expect({ lost, problem: stderr }).toEqual({ lost: [], problem: '' })
  expect(status).toBe(stdout === '' ? 0 : FOUND_STATUS)
})
