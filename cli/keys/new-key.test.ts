import { expect, it } from 'vitest'
import { createIssuer } from '#operator/bootstrap/testing/issuer.ts'
import { planAddition, planReplacement } from './new-key.ts'

const NOW = Date.parse('2030')
const issue = await createIssuer('CN=root')
const issueNamesake = await createIssuer('CN=root')
const issueOther = await createIssuer()
const key = { name: 'hub', entries: await issue() } as const

it.each([
  ['the same CA', planAddition, await issue(), 'is already trusted'],
  [
    'a CA that nodes would confuse with the old one',
    planAddition,
    await issueNamesake(),
    'nodes would reject',
  ],
  ['a client certificate', planReplacement, await issueOther({ usage: 'clientAuth' }), 'nodes would reject'],
  [
    'a stolen CA that was only renewed',
    planReplacement,
    await issue({ rootUntil: '2110' }),
    'new private keys',
  ],
])('rejects %s', async (_, plan, added, message) => {
  await expect(plan(key, added, NOW)).rejects.toThrow(message)
})

it('replaces an expired certificate only at once, because no node can report that it has the new CA', async () => {
  const expired = { ...key, entries: await issue({ until: '2029' }) }
  const added = await issueOther()
  await expect(planAddition(expired, added, NOW)).rejects.toThrow('only --compromised')
  expect(await planReplacement(expired, added, NOW)).toEqual(added)
})
