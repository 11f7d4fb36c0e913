import { getDefaultAutoSelectFamilyAttemptTimeout, setDefaultAutoSelectFamilyAttemptTimeout } from 'node:net'
import { expect, it, onTestFinished } from 'vitest'

import { runOwnRole } from './role.ts'

it('gives each address of a host enough time for a satellite link, before the program connects', async () => {
  const original = getDefaultAutoSelectFamilyAttemptTimeout()
  onTestFinished(() => {
    setDefaultAutoSelectFamilyAttemptTimeout(original)
  })
  let timeoutMs = 0
  await runOwnRole({}, () => Promise.resolve((timeoutMs = getDefaultAutoSelectFamilyAttemptTimeout())))
  expect(timeoutMs).toBeGreaterThanOrEqual(2_000)
})
