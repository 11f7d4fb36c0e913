import { expect, it } from 'vitest'

import { isUnprepared } from './deleted-dir.ts'

it.each([
  { name: 'created by the container runtime', uid: 0, mode: 0o40755, user: 65_532, expected: true },
  { name: 'prepared by the init container', uid: 65_532, mode: 0o40700, user: 65_532, expected: false },
  { name: 'shared with a group', uid: 0, mode: 0o40770, user: 65_532, expected: false },
  { name: 'used by root', uid: 0, mode: 0o40755, user: 0, expected: false },
])('a directory $name needs a new pod: $expected', ({ uid, mode, user, expected }) => {
  expect(isUnprepared({ uid, mode }, user)).toBe(expected)
})
