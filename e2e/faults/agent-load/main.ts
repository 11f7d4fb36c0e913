/*
 * Sends malformed, oversized and stalled requests to an agent in a 512 MiB cgroup. Runs each case alone, then mixes
 * them for ten minutes. Usage (as root): node e2e/faults/agent-load/main.ts [--out FILE]
 */
import { report, row } from '#build/report/rows.ts'

import { LIMIT_MIB } from './agent.ts'
import { GOOD_CLIENT, loadAgent } from './load.ts'

const print = (line: string) => process.stdout.write(`${line}\n`)
const { outcomes, wrongOutcomes, isRunning, evidence, peakMebibytes } = await loadAgent({
  seconds: 600,
  print,
})

const formatCounts = (counts: Record<string, number> = {}) =>
  Object.entries(counts)
    .map(([outcome, count]) => `${count} × ${outcome}`)
    .join(', ')
for (const [name, counts] of Object.entries(outcomes)) print(`${name}: ${formatCounts(counts)}`)

const none = { goal: 0, direction: 'atMost' } as const
report({
  rows: [
    row({ name: 'agent restarts', value: Number(!isRunning), unit: 'restarts', ...none }),
    row({
      name: 'failures attributed to the model version',
      value: evidence.length,
      unit: 'reports',
      note: evidence.join('; '),
      ...none,
    }),
    row({
      name: 'requests with a wrong or missing status',
      value: wrongOutcomes.length,
      unit: 'requests',
      ...none,
      note: [`good requests: ${formatCounts(outcomes[GOOD_CLIENT.name])}`, ...new Set(wrongOutcomes)].join(
        '; ',
      ),
    }),
    row({
      name: 'peak cgroup memory',
      value: peakMebibytes ?? null,
      goal: LIMIT_MIB,
      unit: 'MiB',
      direction: 'atMost',
    }),
  ],
})
