// The messages between today's programs and those of a release: each field, value and call has the number, type and name that it had.
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'

import { expect, it } from 'vitest'

import { PRESENT, RECORDED, RELEASES } from '../release.ts'

/** Rules of `buf breaking`. A deleted field is a loss even when its number is kept free: an older program still wants it. */
const RULES = [
  ...['WIRE', 'FIELD_NO_DELETE', 'FIELD_SAME_TYPE', 'FIELD_SAME_ONEOF'],
  ...['ENUM_VALUE_NO_DELETE', 'RPC_NO_DELETE', 'PACKAGE_SERVICE_NO_DELETE'],
]

it.each(RELEASES)("messages: programs of release %s understand today's", (release) => {
  const config = JSON.stringify({ version: 'v2', breaking: { use: RULES } })
  const against = join(RECORDED, release, 'wire')
  const { stdout, stderr, status } = spawnSync(
    'buf',
    ['breaking', '.', '--against', against, '--config', config],
    { cwd: join(PRESENT, 'federation', 'wire'), encoding: 'utf8' },
  )
  expect({ lost: stdout, problem: stderr, status }).toEqual({ lost: '', problem: '', status: 0 })
})
