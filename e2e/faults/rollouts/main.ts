/*
 * Sends requests to two agents while their model switches versions, then checks that idle rollouts write nothing.
 * Usage: node e2e/faults/rollouts/main.ts [--out FILE] [--minutes N] (N idle minutes, default 5)
 */
import { parseArgs } from 'node:util'

import { report, row } from '#build/report/rows.ts'

import { LocalFleet, MODEL } from './local-fleet.ts'
import { countWrites, measureIdleWrites } from './idle-writes.ts'
import { sendRequestsDuring } from './request-load.ts'

const { values } = parseArgs({
  options: { out: { type: 'string' }, minutes: { type: 'string', default: '5' } },
})
const minutes = Number(values.minutes)
const REQUESTS = 10_000
const MIN_SWITCHES = 20

const writes = countWrites()
const fleet = await LocalFleet.start()
try {
  let switches = 0
  const load = await sendRequestsDuring(fleet.agents, MODEL, async (requests) => {
    while (switches < MIN_SWITCHES || switches % 2 > 0 || requests() < REQUESTS) {
      switches += 1
      await fleet.pin(switches % 2 === 0 ? 2 : 1)
    }
  })
  process.stdout.write(
    `${load.requests} requests during ${switches} switches, ${load.failures.length} failed, served by versions ${load.versions.join(' and ')}\n`,
  )
  const written = await measureIdleWrites(writes, fleet.hubFolder, minutes * 60_000)
  report({
    rows: [
      row({
        name: 'requests during version switches',
        value: load.requests,
        goal: REQUESTS,
        unit: 'requests',
        note: `${switches} switches`,
      }),
      row({
        name: 'failed requests',
        value: load.failures.length,
        goal: 0,
        unit: 'requests',
        direction: 'atMost',
        note: load.failures.slice(0, 3).join('; '),
      }),
      row({
        name: `API server writes in ${minutes} minutes with one finished and one waiting rollout`,
        value: written.objects.length,
        goal: 0,
        unit: 'writes',
        direction: 'atMost',
        note: written.objects.slice(0, 5).join('; '),
      }),
      row({
        name: 'files written by the hub in that time',
        value: written.files.length,
        goal: 0,
        unit: 'files',
        direction: 'atMost',
        note: written.files.slice(0, 5).join('; '),
      }),
    ],
  })
} finally {
  await fleet.stop()
}
